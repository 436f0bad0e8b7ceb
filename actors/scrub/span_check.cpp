#include "actors/scrub/span_check.hpp"

#include "messages/classes/classes.hpp"
#include "messages/page_id.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::damage {

static constexpr std::uint64_t pages_per_census = 512;
static constexpr std::chrono::seconds census_timeout{5};

/// Returns the id before this one, or nothing for the first id of all.
static std::string page_before(std::string page) {
  for (auto byte = page.rbegin(); byte != page.rend(); ++byte) {
    *byte = static_cast<char>(*byte - 1);
    if (*byte != '\xff') return page;
  }
  return {};
}

static Span span_of(const v1::PageRun& run, std::uint64_t offset, std::uint64_t length) {
  Span made;
  *made.mutable_layout()->add_runs() = run;
  made.set_offset(offset);
  made.set_length(length);
  return made;
}

span_checker::span_checker(scrub_calls& at, v1::ClusterMap map, bool is_deep,
                           const Scrub::Hints& hints)
    : at_(at),
      map_(std::move(map)),
      is_deep_(is_deep || hints.more_are_damaged()),
      damaged_(hints.damaged().begin(), hints.damaged().end()),
      answering_{at.options.cluster->node} {
  for (const auto& [node, incarnation] : at.options.peers())
    answering_.insert(node);
}

task<void> span_checker::check(const Span& span, finding& found) {
  const auto end = span.offset() + span.length();
  for (std::uint64_t start = 0; const auto& run : span.layout().runs()) {
    const auto stop = start + run.length();
    if (start < end && span.offset() < stop) {
      auto checking = check_run(run, std::max(start, span.offset()) - start,
                                std::min(stop, end) - start, found);
      co_await checking;
    }
    start = stop;
  }
}

task<void> span_checker::check_run(const v1::PageRun& run, std::uint64_t begin, std::uint64_t end,
                                   finding& found) {
  const auto first = begin / run.page_bytes(), last = (end - 1) / run.page_bytes();
  const auto is_external = classes::is_external(run.replica_set());
  census counted;
  for (auto page = first; page <= last; ++page) {
    const auto index = (page - first) % pages_per_census;
    if (index == 0) {
      auto counting = count_holders(run, page, std::min(pages_per_census, last + 1 - page));
      counted = co_await counting;
    }
    const auto holders = counted.holders[index];
    const auto must_read = is_deep_ || damaged_.contains(page_at(run.first_page(), page));
    if (holders >= counted.needed && !must_read) continue;
    const auto start = page * run.page_bytes(), from = std::max(begin, start);
    const auto length = std::min(end, start + run.page_bytes()) - from;
    const auto is_whole = length == std::min(run.page_bytes(), run.length() - start);
    // A part of a stripe can be read from the fragments that it lies in.
    const auto is_absent =
        counted.is_complete && holders < counted.needed && (holders == 0 || is_whole);
    const auto part = span_of(run, from, is_external && !must_read ? 1 : length);
    result<void> outcome = ec::not_found;
    if (!is_absent) outcome = co_await read(part);
    if (outcome) continue;
    if (outcome.error() != ec::not_found && outcome.error() != ec::damaged &&
        !planted<"silence_taken_for_loss">()) {
      // The other pages of the run would each wait for the same nodes.
      found.is_unsure = true;
      co_return;
    }
    if (found.lost_bytes == 0) found.example = span_of(run, from, length);
    found.lost_bytes += length;
  }
}

task<span_checker::census> span_checker::count_holders(const v1::PageRun& run, std::uint64_t first,
                                                       std::uint64_t pages) {
  census counted{std::vector<std::uint32_t>(pages)};
  const auto columns = classes::columns_of(map_, run.replica_set());
  if (classes::is_external(run.replica_set()) || columns.empty()) {
    counted.is_complete = false;
    co_return counted;
  }
  if (!planted<"scrub_content_with_one_fragment">())
    counted.needed = classes::shape_of(map_, run.replica_set()).needed;
  const auto first_page = page_at(run.first_page(), first);
  v1::ListPages wish;
  wish.set_after(page_before(first_page));
  wish.set_last(page_at(first_page, pages - 1));
  wish.set_items_max(static_cast<std::uint32_t>(pages));
  for (const auto* column : columns) {
    if (std::ranges::min(counted.holders) >= counted.needed) break;
    wish.set_replica_set(column->id());
    std::vector<bool> held(pages);
    auto nodes = maps::sources(*column);
    // Runs begin with different nodes, so that all share the work.
    if (!nodes.empty())
      std::rotate(nodes.begin(),
                  nodes.begin() + static_cast<std::ptrdiff_t>(
                                      static_cast<unsigned char>(first_page[0]) % nodes.size()),
                  nodes.end());
    for (const auto& node : nodes) {
      if (std::ranges::count(held, false) == 0) break;
      const auto has_answered = co_await mark_held(node, wish, first_page, held);
      counted.is_complete = counted.is_complete && has_answered;
    }
    for (std::size_t page = 0; page < pages; ++page)
      counted.holders[page] += held[page] ? 1 : 0;
  }
  co_return counted;
}

task<bool> span_checker::mark_held(const node_id& node, v1::ListPages wish,
                                   const std::string& first, std::vector<bool>& held) {
  if (!answering_.contains(node)) co_return false;
  auto asking = at_.work.request<v1::ListPagesReply>(at_.options.storage_at(node), census_timeout,
                                                     std::move(wish));
  const auto reply = co_await asking;
  if (!reply) {
    answering_.erase(node);
    co_return false;
  }
  for (const auto& one : reply->pages())
    if (const auto index = page_distance(first, one.page()); index && *index < held.size())
      held[*index] = true;
  co_return true;
}

task<result<void>> span_checker::read(const Span& span) {
  auto pausing = at_.work.sleep(at_.budget.spend(span.length(), at_.work.now()));
  co_await pausing;
  auto cluster = at_.work.new_client();
  auto opening = cluster.open_read(span.layout(), span.offset(), span.length());
  const auto opened = co_await opening;
  if (!opened) co_return opened.error();
  for (auto left = span.length(); left > 0;) {
    auto reading = cluster.next(left);
    const auto bytes = co_await reading;
    if (!bytes) co_return bytes.error();
    if ((*bytes)->empty()) co_return ec::damaged;
    left -= (*bytes)->size();
  }
  co_return result<void>();
}

}  // namespace dunlin::damage
