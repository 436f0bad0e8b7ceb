#include "actors/audit/pages.hpp"

#include "actors/audit/scan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace dunlin::audit {
namespace {

struct page_source {
  const Scanned::Stream* found;
  std::uint64_t* position;
  int next = 0;

  bool has_match() const { return next < found->matches_size(); }
  bool has_more() const { return has_match() || found->more(); }
  std::int64_t time_ms() const {
    return has_match() ? found->matches(next).time_ms() : found->time_ms();
  }
};

}  // namespace

std::string cursor::text() const {
  auto out = std::to_string(since_ms);
  for (const auto& [node, all] : positions) {
    out += "," + node;
    // A node's name may be a number, so a dot marks each position beyond those that all nodes have.
    for (std::size_t i = 0; i < all.size(); ++i)
      out += fmt::format("{}{}", i < record_streams_min ? ',' : '.', all[i]);
  }
  return out;
}

std::optional<cursor> cursor::parse(const std::string& text) {
  cursor read;
  if (text.empty()) return read;
  auto words = text;
  std::ranges::replace(words, ',', ' ');
  std::istringstream in(words);
  if (!(in >> read.since_ms)) return std::nullopt;
  for (std::string node; in >> node;) {
    auto& all = read.positions[node] = std::vector<std::uint64_t>(record_streams_min);
    for (auto& one : all)
      if (!(in >> one)) return std::nullopt;
    while (in.peek() == '.')
      if (all.size() == record_streams.size() || !(in.ignore() >> all.emplace_back()))
        return std::nullopt;
  }
  return read;
}

std::uint32_t limit_of(const RecordQuery& query) {
  constexpr std::uint32_t usual = 100, most = 1000;
  return query.limit() == 0 ? usual : std::min(query.limit(), most);
}

bool has_searched(const Filter& filter, const Scanned& reply) {
  const auto streams = static_cast<std::size_t>(reply.streams_size());
  return streams >= (has_wildcards(filter) ? record_streams.size() : record_streams_min);
}

RecordPage merge(const RecordQuery& query, cursor from,
                 const std::map<std::string, Scanned>& replies, std::int64_t end_since_ms) {
  RecordPage page;
  cursor end{end_since_ms, {}};
  std::vector<page_source> sources;
  for (const auto& [node, reply] : replies) {
    auto& positions = from.positions[node];
    positions.resize(std::min<std::size_t>(reply.streams_size(), record_streams.size()));
    for (std::size_t i = 0; i < positions.size(); ++i) {
      const auto& found = reply.streams(static_cast<int>(i));
      sources.push_back({&found, &positions[i]});
      end.positions[node].push_back(found.end());
      if (found.skipped()) page.set_skipped(true);
    }
  }
  const auto comes_first = [&](const page_source& one, const page_source& other) {
    if (!one.has_more() || !other.has_more()) return one.has_more();
    return query.oldest_first() ? one.time_ms() < other.time_ms() : one.time_ms() > other.time_ms();
  };
  for (std::size_t bytes = 0; static_cast<std::uint32_t>(page.records_size()) < limit_of(query) &&
                              bytes < page_bytes_max;) {
    const auto first = std::ranges::min_element(sources, comes_first);
    // A source that has not been read this far may still have an earlier record.
    if (first == sources.end() || !first->has_match()) break;
    const auto& record = first->found->matches(first->next++).record();
    page.add_records(record);
    bytes += record.size();
  }
  for (const auto& one : sources)
    *one.position =
        one.has_match() ? one.found->matches(one.next).position() : one.found->position();
  page.set_more(std::ranges::any_of(sources, &page_source::has_more));
  page.set_cursor(from.text());
  page.set_end_cursor(end.text());
  return page;
}

}  // namespace dunlin::audit
