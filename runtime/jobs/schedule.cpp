#include "runtime/jobs/schedule.hpp"

namespace dunlin::jobs {

milliseconds schedule::first(std::uint64_t random) const {
  return with_jitter(pacing_.first_pause.value_or(pacing_.interval), random);
}

milliseconds schedule::next(bool has_failed, bool has_more, std::uint64_t random) {
  pause_ = has_more ? pacing_.busy_pause.value_or(pacing_.interval)
                    : std::min(std::max(2 * pause_, milliseconds(1)), pacing_.interval);
  if (!has_failed) pacing_.retry.reset();
  return with_jitter(has_failed ? pacing_.retry.next(pause_) : pause_, random);
}

milliseconds schedule::with_jitter(milliseconds pause, std::uint64_t random) const {
  const auto spread = (static_cast<std::uint64_t>(pause.count()) / 4) + 1;
  return pause + milliseconds(pacing_.jitter ? random % spread : 0);
}

}  // namespace dunlin::jobs
