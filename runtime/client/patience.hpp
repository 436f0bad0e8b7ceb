/// PATIENCE: how long one request waits for the cluster in all. Each step has a time of its own,
/// but a client must hear something before it gives up, however many steps are slow. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace dunlin::cluster_io {

class patience {
public:
  using time = std::chrono::milliseconds;

  /// Of the next step. What is left to do when all is spent takes no time, or fails soon.
  time allows(time at_most) const { return std::min(at_most, std::max(all - stalled_, brief)); }

  /// Brief steps are work, not waiting: there may be any number of them.
  void step_took(time span) {
    if (span >= brief) stalled_ += span;
  }

  /// A long transfer that goes on has earned it anew.
  void moved(std::uint64_t bytes) {
    moved_ += bytes;
    if (moved_ >= renewing_bytes) *this = {};
  }

private:
  static constexpr time all{26'000};
  static constexpr time brief{1000};
  static constexpr std::uint64_t renewing_bytes = 4u << 20;

  time stalled_{0};
  std::uint64_t moved_ = 0;
};

}  // namespace dunlin::cluster_io
