/// FOLLOWER LAG: tells a follower that is catching up from one whose newest entries are merely on
/// their way. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace dunlin {

class follower_lag {
public:
  using time = std::chrono::milliseconds;

  /// The follower has the entries up to `commit`, and its leader has committed `leader_commit`.
  void observe(time now, std::uint64_t commit, std::uint64_t leader_commit) {
    if (commit < goal_) return;
    complete_at_ = commit >= leader_commit ? now : goal_set_at_;
    goal_ = leader_commit;
    goal_set_at_ = now;
  }

  /// Returns whether the follower lacks entries, and has done so since its start or for seconds.
  bool is_behind(time now, std::uint64_t commit) const {
    constexpr time normal{5000};
    return commit < goal_ && (!complete_at_ || now - *complete_at_ > normal);
  }

private:
  std::uint64_t goal_ = 0;
  std::optional<time> goal_set_at_;
  std::optional<time> complete_at_;  ///< it has all entries that were committed by then
};

}  // namespace dunlin
