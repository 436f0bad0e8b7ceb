#include "actors/coordinator/node_pace.hpp"

#include <algorithm>

namespace dunlin {

static constexpr int patience_over_median = 4;
static constexpr node_pace::time avoidance_min = std::chrono::seconds(2),
                                 avoidance_max = std::chrono::seconds(32);
static constexpr node_pace::time ration_interval = std::chrono::milliseconds(50),
                                 ration_burst = 16 * ration_interval,
                                 unrationed_from = std::chrono::seconds(2);

node_pace::node_pace(std::chrono::milliseconds patience_min)
    : median_min_(time(patience_min) / patience_over_median), median_(median_min_) {}

std::chrono::milliseconds node_pace::patience() const {
  const std::scoped_lock held(guard_);
  return std::chrono::ceil<std::chrono::milliseconds>(patience_over_median * median_);
}

void node_pace::note_duration(time took) {
  const std::scoped_lock held(guard_);
  // Equal steps up and down settle where half of the samples lie on each side.
  median_ = took > median_ ? median_ * 5 / 4 : std::max(median_min_, median_ * 4 / 5);
}

std::chrono::milliseconds node_pace::delay_of_second_request(time waited, time now) {
  using std::chrono::ceil, std::chrono::milliseconds;
  if (const auto due = patience(); waited < due) return ceil<milliseconds>(due - waited);
  if (waited >= unrationed_from) return {};
  const std::scoped_lock held(guard_);
  if (ration_used_until_ >= now + ration_burst)
    return ceil<milliseconds>(median_min_ * patience_over_median);
  ration_used_until_ = std::max(ration_used_until_, now) + ration_interval;
  return {};
}

void node_pace::note_answer(const node_id& node, std::uint64_t stream, time sent_at, time now) {
  // A node with one hanging disk answers its other reads at once, and must still be avoided.
  if (now - sent_at < median_min_) return;
  const std::scoped_lock held(guard_);
  if (auto& newest = newest_queued_[node]; sent_at >= newest.sent_at) newest = {stream, sent_at};
}

bool node_pace::orders_reads(const node_id& node, std::uint64_t stream, time now) const {
  const auto recent = now - patience();
  const std::scoped_lock held(guard_);
  const auto found = newest_queued_.find(node);
  return found != newest_queued_.end() && found->second.stream == stream &&
         found->second.sent_at > recent;
}

void node_pace::note_slow(const node_id& node, time now) {
  const std::scoped_lock held(guard_);
  std::erase_if(avoided_, [&](const auto& one) { return one.second.until + avoidance_max < now; });
  auto& [until, period] = avoided_.try_emplace(node, avoidance{now}).first->second;
  if (now < until) return;
  period = std::clamp(2 * period, avoidance_min, avoidance_max);
  until = now + period;
}

std::set<node_id> node_pace::slow_nodes(time now) const {
  const std::scoped_lock held(guard_);
  std::set<node_id> nodes;
  for (const auto& [node, one] : avoided_)
    if (now < one.until) nodes.insert(node);
  return nodes;
}

}  // namespace dunlin
