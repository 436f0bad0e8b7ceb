/// CLIENT ACTIVITY: tells the background work of a storage node whether clients are reading from
/// its disks, and how long to rest then. Any thread may use it.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>

namespace dunlin {

class client_activity {
public:
  using time = std::chrono::nanoseconds;

  void note_read(time now) { active_until_ = now + memory; }
  bool is_active(time now) const { return now < active_until_.load(); }

  /// Returns the rest after a background step. It leaves clients at least half of the disk's time.
  /// A step that was as quick as a cache hit has delayed nobody.
  std::chrono::milliseconds rest_after(time step, time now) const {
    if (!is_active(now) || step < quick) return {};
    return std::chrono::ceil<std::chrono::milliseconds>(std::min(step, rest_max));
  }

private:
  static constexpr time memory = std::chrono::seconds(5), rest_max = std::chrono::seconds(1),
                        quick = std::chrono::milliseconds(5);

  std::atomic<time> active_until_ = time::min();
};

}  // namespace dunlin
