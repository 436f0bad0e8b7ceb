#include "tests/trials/clock_check.hpp"

#include "tests/trials/state_checks.hpp"

#include <fmt/format.h>

#include <cstdlib>

namespace dunlin::testkit {

using namespace std::chrono_literals;

/// What they may differ by and nobody minds.
static constexpr std::int64_t minute_ms = 60'000, tolerated_ms = 15 * minute_ms;

static std::vector<std::string> astray(virtual_cluster& cluster) {
  std::vector<std::string> found;
  for (const auto id : cluster.partitions()) {
    const auto leader = cluster.leader_of(id);
    const auto store = leader.empty() ? nullptr : cluster.state(leader, id);
    if (!store) {
      found.push_back(fmt::format("partition {} has no leader to ask", id));
      continue;
    }
    const auto state = state_of(*store);
    const auto ahead = state.leader_time_ms() - cluster.wall_ms();
    if (state.release() == 0 || state.leader_time_ms() == 0) continue;
    if (std::abs(ahead) > tolerated_ms)
      found.push_back(
          fmt::format("partition {} takes the time for {} minutes later", id, ahead / minute_ms));
  }
  return found;
}

std::vector<std::string> check_clocks(virtual_cluster& cluster) {
  auto found = astray(cluster);
  for (auto waited = 0s; !found.empty() && waited < 120s; waited += 5s) {
    cluster.time().run_for(5s);
    found = astray(cluster);
  }
  return found;
}

}  // namespace dunlin::testkit
