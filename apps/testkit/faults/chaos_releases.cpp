// What comes with years and releases.
#include "apps/testkit/faults/chaos.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

using namespace std::chrono_literals;

/// Of a node that serves no clients and stores no pages: requests are signed with the time, and
/// pages are as old as their node's clock says, so these would be refused and kept, rightly. A
/// leader above all: its clock may become that of a whole partition.
void chaos::shift_year(const node_id&) {
  side able, leaders;
  for (const auto& node : cluster_.topology().nodes) {
    // One at a time: where most clocks are wrong, the log is right to follow them.
    if (std::chrono::milliseconds(std::abs(cluster_.wall_ms(node.name) - cluster_.wall_ms())) > 24h)
      return;
    if (node.roles.contains(topology::role::access) || node.roles.contains(topology::role::storage))
      continue;
    able.push_back(node.name);
    for (const auto id : cluster_.partitions())
      if (cluster_.leads(node.name, id)) leaders.push_back(node.name);
  }
  if (able.empty()) return;
  const auto& from = leaders.empty() ? able : leaders;
  const auto victim = from[random_() % from.size()];
  const auto year = std::chrono::hours(365 * 24);
  const auto ahead = random_() % 4 != 0 ? year : -year;
  tell(fmt::format("the clock of {} is {} days ahead", victim, ahead.count() / 24));
  cluster_.set_clock(victim, ahead);
  later(4 * length(), [this, victim] { cluster_.set_clock(victim, {}); });
}

/// All others are started again with the next release, one after the other, and the victim last.
void chaos::run_old_release(const node_id& victim) {
  const auto old = cluster_.release(victim);
  for (const auto& name : cluster_.nodes())
    if (cluster_.release(name) != old) return;  // another upgrade is under way
  tell(fmt::format("all but {} get release {}", victim, old + 1));
  auto wait = 0ms;
  const auto upgrade = [this, old](const node_id& name) {
    cluster_.set_release(name, old + 1);
    crash(name, false, between(50ms, 500ms));
  };
  for (const auto& name : shuffled()) {
    if (name == victim) continue;
    later(wait, [upgrade, name] { upgrade(name); });
    wait += between(500ms, 2500ms);
  }
  later(wait + 2 * length() + 6s, [this, upgrade, old] {
    for (const auto& name : cluster_.nodes())  // also who has come meanwhile
      if (cluster_.release(name) == old) upgrade(name);
  });
}

}  // namespace dunlin::testkit
