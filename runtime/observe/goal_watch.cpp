#include "runtime/observe/goal_watch.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin {

void goal_watch::turn_window() {
  const auto number = now_() / window;
  const auto passed = number - std::exchange(window_number_, number);
  if (passed == 0) return;
  std::erase_if(tallies_, [&](auto& one) { return passed > 1 || one.second.current.all == 0; });
  for (auto& [name, one] : tallies_)
    one.earlier = std::exchange(one.current, {});
}

void goal_watch::note(const goal& of, std::chrono::nanoseconds took, bool has_failed) {
  const auto is_late = has_failed || took > of.limit;
  counts_
      ->counter("dunlin_goal_requests_total", "Requests to buckets that have a performance goal.",
                {{"kind", of.of_writes ? "write" : "read"}, {"outcome", is_late ? "late" : "met"}})
      .add();
  const std::scoped_lock held(guard_);
  turn_window();
  const std::pair name(of.bucket, of.of_writes);
  if (tallies_.size() >= goals_max && !tallies_.contains(name)) return;
  auto& one = tallies_[name];
  if (one.limit != of.limit) one = {of.limit};
  ++one.current.all;
  one.current.late += is_late ? 1 : 0;
}

std::vector<std::string> goal_watch::warnings() {
  const std::scoped_lock held(guard_);
  turn_window();
  std::vector<std::string> said;
  std::size_t missed = 0;
  for (const auto& [name, one] : tallies_) {
    const auto all = one.current.all + one.earlier.all;
    const auto late = one.current.late + one.earlier.late;
    if (late < late_min || 100 * late <= all || ++missed > named_max) continue;
    said.push_back(fmt::format(
        "bucket {0} misses its {1} goal: {2} of {3} recent {1}s failed or took more than {4} ms",
        name.first, name.second ? "write" : "read", late, all, one.limit.count()));
  }
  if (missed > named_max)
    said.push_back(fmt::format("{} more performance goals are missed", missed - named_max));
  if (tallies_.size() >= goals_max)
    said.push_back(fmt::format("only {} performance goals are watched at a time", goals_max));
  return said;
}

}  // namespace dunlin
