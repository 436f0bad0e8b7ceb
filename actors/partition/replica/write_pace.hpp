/// WRITE PACE: limits how fast a leader's log grows after it has outrun a snapshot
/// (docs/decisions/0009). Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace dunlin {

class write_pace {
public:
  using time = std::chrono::milliseconds;

  /// Removes the limit, and measures the rate from now on.
  void lift(time now) {
    *this = {};
    since_ = now;
  }

  void on_written(std::uint64_t bytes) { bytes_ += bytes; }

  /// Limits the rate to a quarter of the measured one, but to no less than `rate_min`. Returns
  /// false, and changes nothing, if it has done so for this snapshot or a later one.
  bool slow_down(time now, std::uint64_t snapshot_index, std::uint64_t rate_min) {
    if (snapshot_index <= outrun_index_) return false;
    outrun_index_ = snapshot_index;
    limit_ = std::max(rate_min, bytes_ * 1000 / std::max<std::uint64_t>(elapsed_ms(now), 1000) / 4);
    since_ = now;
    bytes_ = 0;
    return true;
  }

  bool is_exceeded(time now) const { return limit_ && bytes_ > *limit_ * elapsed_ms(now) / 1000; }
  /// In bytes per second.
  std::optional<std::uint64_t> limit() const { return limit_; }

private:
  std::uint64_t elapsed_ms(time now) const {
    return static_cast<std::uint64_t>((now - since_).count());
  }

  std::optional<std::uint64_t> limit_;
  time since_{};
  std::uint64_t bytes_ = 0;  ///< since then
  std::uint64_t outrun_index_ = 0;
};

}  // namespace dunlin
