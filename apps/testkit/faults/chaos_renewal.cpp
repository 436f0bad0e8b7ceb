// What operators do to disks and to the order of starts.
#include "apps/testkit/faults/chaos.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

using namespace std::chrono_literals;

void chaos::replace_disk(milliseconds off) {
  if (!cluster_.runs(unlucky_)) return;
  tell(fmt::format("the disk of {} is replaced by an empty one, within {} ms", unlucky_,
                   off.count()));
  dark_.insert(unlucky_);
  cluster_.replace_disk(unlucky_);
  later(off, [this] {
    revive(unlucky_);
    // It has whole states to take in, and the world goes on while it does.
    if (random_() % 2 == 0) slow_disk(unlucky_);
  });
}

bool chaos::may_lose_a_disk() const {
  const auto& of = cluster_.topology().options;
  return of.partition_replicas >= 3 && of.object_replicas >= 3 && of.write_quorum >= 2;
}

/// Of the unlucky node, whatever else happens to it: what others hold must do.
void chaos::empty_disk(const node_id& late) {
  if (!may_lose_a_disk()) return;
  if (late == unlucky_ || random_() % 2 == 0) return replace_disk(length());
  // What the others commit without the late one is on their disks alone. These come back last: the
  // late one and the empty one must not take themselves for the group.
  const auto behind = between(500ms, 4s);
  crash(late, false, behind);
  later(behind, [this, late] {
    for (const auto& name : nodes())
      if (name != late && name != unlucky_) crash(name, false, between(4s, 8s));
    replace_disk(50ms);
  });
}

void chaos::come_late(const node_id& victim) {
  if (nodes_.size() < 2) return;
  const auto off = between(options_.away_max / 4, options_.away_max);
  tell(fmt::format("everybody ends; {} comes back {} ms later", victim, off.count()));
  for (const auto& name : nodes())
    crash(name, false, name == victim ? off : length());
}

}  // namespace dunlin::testkit
