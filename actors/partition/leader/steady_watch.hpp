/// Notices when a time of day moves otherwise than a monotonic clock (docs/decisions/0059).
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/clock.hpp"

#include <chrono>
#include <cstdlib>
#include <optional>

namespace dunlin {

class steady_watch {
public:
  using time = std::chrono::milliseconds;  ///< of the monotonic clock

  /// A clock that drifts or takes a small step between two calls does not count as jumping.
  void observe(std::int64_t time_of_day_ms, time now) {
    const auto offset_ms = time_of_day_ms - now.count();
    if (!offset_ms_) {
      since_ = now;
    } else if (std::abs(offset_ms - *offset_ms_) > small_step_ms) {
      since_ = last_;
      has_jumped_ = true;
    }
    offset_ms_ = offset_ms;
    last_ = now;
  }

  /// Returns the machine's monotonic time, or the actors' time if the machine has none.
  static time monotonic(const wall_clock& clock, time of_actors) {
    return std::chrono::duration_cast<time>(clock.since_boot().value_or(of_actors));
  }
  void observe(const wall_clock& clock, time of_actors) {
    observe(clock.now_ms(), monotonic(clock, of_actors));
  }

  /// Returns the time from the first call, or from the last one before a jump, to the newest.
  v1::SteadyClock span() const {
    v1::SteadyClock steady;
    steady.set_for_ms((last_ - since_).count());
    steady.set_after_jump(has_jumped_);
    return steady;
  }

private:
  static constexpr std::int64_t small_step_ms = 5LL * 60'000;

  std::optional<std::int64_t> offset_ms_;
  time since_{}, last_{};
  bool has_jumped_ = false;
};

}  // namespace dunlin
