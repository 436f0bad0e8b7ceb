// The time of day, and the time gone by, as the log says them (decision 15). No clock is asked
// here: every replica must come to the same.
#include "actors/partition/machine/context.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::machine {

/// Right clocks differ by less, and a leader's entries come more often: further apart either a
/// clock is wrong or was, or there was no leader in between.
static constexpr std::int64_t step_max_ms = 15 * 60'000;

void context::take_time(std::int64_t said_ms) {
  const auto gone_by = said_ms - state.leader_time_ms();
  const auto step_max = planted(bug::leader_clock_trusted) ? INT64_MAX : step_max_ms;
  const bool set_back = state.release() > 0 && gone_by < -step_max;
  // At once, so that a cluster that was off for months is right with its first entry; leases alone
  // must not end by what may be a wrong clock.
  if (state.release() > 0)
    state.set_elapsed_ms(elapsed_ms() + std::clamp<std::int64_t>(gone_by, 0, step_max));
  if (gone_by > 0 || set_back) state.set_leader_time_ms(said_ms);
  if (set_back) state.set_time_set_ms(said_ms);
  if (set_back && state.has_history()) state.mutable_history()->set_since_ms(0);
}

std::int64_t context::elapsed_ms() const {
  return state.elapsed_ms() > 0 ? state.elapsed_ms() : state.leader_time_ms();
}

std::int64_t context::believed(std::int64_t stamp_ms) const {
  return stamp_ms > state.leader_time_ms() ? state.time_set_ms() : stamp_ms;
}

}  // namespace dunlin::machine
