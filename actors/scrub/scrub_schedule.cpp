#include "actors/scrub/scrub_schedule.hpp"

#include "messages/damage/protocol.hpp"

#include <algorithm>

namespace dunlin::damage {

std::optional<Scrub::Cause> due_scrub(const scrub_facts& known) {
  constexpr std::chrono::milliseconds first_pause = std::chrono::hours(1);
  constexpr std::int64_t rest_to_work = 4;
  const auto is_regular = known.interval.count() > 0;
  if (known.last == nullptr) {
    if (!known.lost_nodes.empty()) return Scrub::DAMAGE;
    if (is_regular && known.uptime >= std::min(known.interval, first_pause)) return Scrub::SCHEDULE;
    return std::nullopt;
  }
  const auto& last = *known.last;
  if (!last.progress().done()) return std::nullopt;
  if (!std::ranges::includes(last.lost_nodes(), known.lost_nodes)) return Scrub::DAMAGE;
  // A clock that was wrong must not put the next scrub off.
  const auto since = [&](std::int64_t time_ms) { return std::abs(known.now_ms - time_ms); };
  const auto took = std::abs(last.saved_ms() - last.started_ms());
  const auto pause = std::max<std::int64_t>(known.retry_pause.count(),
                                            std::min(rest_to_work * took, first_pause.count()));
  if (since(last.saved_ms()) < pause) return std::nullopt;
  const auto has_room = known.counts.lost() + known.counts.accepted() < losses_max / 2;
  if (last.progress().unchecked() > 0 || (known.counts.overflowed() && has_room))
    return Scrub::RETRY;
  if (is_regular && since(last.started_ms()) >= known.interval.count()) return Scrub::SCHEDULE;
  return std::nullopt;
}

}  // namespace dunlin::damage
