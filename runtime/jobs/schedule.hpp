/// Decides when a job runs next. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace dunlin::jobs {

using std::chrono::milliseconds;

/// Each pause is twice as long as the one before it, up to a limit.
class backoff {
public:
  backoff(milliseconds first, milliseconds longest) : first_(first), longest_(longest) {}

  milliseconds next(milliseconds at_most = milliseconds::max()) {
    return last_ = std::min({std::max(2 * last_, first_), longest_, at_most});
  }
  void reset() { last_ = {}; }

private:
  milliseconds first_, longest_, last_{};
};

struct pacing {
  milliseconds interval{};                    ///< from the end of one run to the start of the next
  std::optional<milliseconds> first_pause{};  ///< the default is the interval
  /// The pause while work is waiting. Afterwards it doubles until it reaches the interval.
  std::optional<milliseconds> busy_pause{};
  /// A retry never comes later than a regular run, so a failing bucket does not delay the others.
  backoff retry{std::chrono::seconds(1), std::chrono::seconds(10)};
  bool jitter = false;  ///< adds up to a quarter to each pause, so that nodes drift apart
};

class schedule {
public:
  explicit schedule(const pacing& given) : pacing_(given), pause_(given.interval) {}

  milliseconds first(std::uint64_t random) const;
  milliseconds next(bool has_failed, bool has_more, std::uint64_t random);

private:
  milliseconds with_jitter(milliseconds pause, std::uint64_t random) const;

  pacing pacing_;
  milliseconds pause_;
};

}  // namespace dunlin::jobs
