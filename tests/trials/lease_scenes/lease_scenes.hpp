/// LEASE SCENES: scripted races around a lent lease, which random faults seldom bring about. In
/// each, one node holds a lease on an item while a client changes the item through another node.
#pragma once

#include "tests/trials/findings.hpp"
#include "tests/trials/leases/quiet_items.hpp"

#include <cstdint>

namespace dunlin::testkit {

enum class lease_scene : std::uint8_t {
  holder_cut_off,
  holder_paused,
  leader_cut_off_with_holder,
  leader_restarts,    ///< and may vote for a follower that has promised nothing
  leader_steps_down,  ///< likewise
  hand_over,
  change_of_voters,
  split,
  merge,
  change_learned_elsewhere,  ///< from a listing, a refused write, an event or a watch
  recall_overtakes_grant,
  // These four never use leases that hold by the clock.
  holder_frozen,  ///< with its clocks
  leader_frozen_with_holder,
  late_confirmation,  ///< It was asked for before a change, and arrives after the next read.
  confirmation_overtakes_grant,
  standby_switch,
  standby_takeover,  ///< The former owner is cut off, and then hears of the takeover.
};

struct lease_setting {
  std::uint64_t seed = 1;
  /// The scenes with a standby, `change_learned_elsewhere` and `confirmation_overtakes_grant`
  /// always use an object.
  quiet_kind kind = quiet_kind::object;
  /// With 0, 1 or 2, the scene creates, overwrites or deletes an object.
  int earlier_changes = 1;
  bool has_drift = false;  ///< The holder's clock is slow.
  bool by_clock = true;    ///< Otherwise each read needs a confirmation, as by default.
};

/// A scene fails if its holder never answers from a lease.
void run_lease_scene(lease_scene scene, lease_setting setting, findings& found);
/// Runs the seed's scene with the seed's setting.
void run_lease_scene(std::uint64_t seed, findings& found);

}  // namespace dunlin::testkit
