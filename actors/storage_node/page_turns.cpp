#include "actors/storage_node/page_turns.hpp"

#include "messages/page_id.hpp"

#include <utility>

namespace dunlin {

static constexpr std::size_t turns_of_a_page_max = 8;

static bool is_in_span(const extents::page_span& span, const std::string& page) {
  const auto at = page_distance(span.first, page);
  return at && *at < span.count;
}

bool page_turns::take(const std::string& page, starter start) {
  auto& line = by_page_[page];
  if (line.size() >= turns_of_a_page_max) return false;
  const auto made = std::make_shared<turn>(turn{page});
  line.push_back({made});
  if (line.size() == 1)
    start(made);
  else
    line.back().start = std::move(start);
  return true;
}

page_turns::shared_turn page_turns::try_take(const std::string& page) {
  if (by_page_.contains(page)) return nullptr;
  for (const auto& [id, spans] : frees_)
    for (const auto& span : spans)
      if (is_in_span(span, page)) return nullptr;
  return by_page_[page].emplace_back(waiting{std::make_shared<turn>(turn{page})}).is;
}

void page_turns::end(const turn& done) {
  const auto found = by_page_.find(done.page);
  auto& line = found->second;
  line.pop_front();
  if (line.empty()) return void(by_page_.erase(found));
  const auto next = line.front().is;
  std::exchange(line.front().start, nullptr)(next);
}

page_turns::freeing page_turns::begin_free(const std::vector<extents::page_span>& spans) {
  freeing made{++last_free_};
  frees_[made.id] = spans;
  for (const auto& span : spans)
    for (auto at = by_page_.lower_bound(span.first);
         at != by_page_.end() && is_in_span(span, at->first); ++at)
      for (const auto& one : at->second) {
        one.is->is_cancelled = true;
        if (one.is->disk) made.disks.insert(*one.is->disk);
      }
  return made;
}

}  // namespace dunlin
