// Reads under lent leases stay linearizable. A scene fails if its holder never hits a lease.
#include "runtime/observe/reached.hpp"
#include "tests/trials/lease_scenes/lease_scenes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>

namespace dunlin::testkit {
namespace {

/// `places` are those of DUNLIN_REACHED that the scene must pass, besides a hit.
void expect_linearizable(lease_scene scene, const lease_setting& setting,
                         std::initializer_list<const char*> places = {}) {
  auto before = reached_places();
  findings found;
  run_lease_scene(scene, setting, found);
  EXPECT_THAT(found.all(), testing::IsEmpty());
  auto after = reached_places();
  EXPECT_GT(after["lease.hit"], before["lease.hit"]);
  for (const auto* place : places)
    EXPECT_GT(after[place], before[place]) << place << " with item kind " << int(setting.kind);
}

TEST(LeasedReads, AChangeOfAnObjectWaitsForAHolderThatIsCutOff) {
  for (const auto earlier : {0, 1, 2})
    expect_linearizable(lease_scene::holder_cut_off,
                        {.earlier_changes = earlier, .has_drift = earlier == 1},
                        {"lease.recalled", "lease.waited_out"});
}

TEST(LeasedReads, AChangeOfAFileWaitsForAHolderThatIsCutOff) {
  for (const auto kind : {quiet_kind::attributes, quiet_kind::contents, quiet_kind::name,
                          quiet_kind::download, quiet_kind::path})
    expect_linearizable(lease_scene::holder_cut_off, {.kind = kind, .earlier_changes = 0},
                        {"lease.recalled", "lease.waited_out"});
}

TEST(LeasedReads, APausedHolderWakesUpWithoutItsLease) {
  expect_linearizable(lease_scene::holder_paused, {.has_drift = true}, {"lease.waited_out"});
}

TEST(LeasedReads, ALeaseEndsBeforeTheNextLeaderWritesThoughItsClockIsSlow) {
  expect_linearizable(lease_scene::leader_cut_off_with_holder, {.has_drift = true});
}

TEST(LeasedReads, ALeaseEndsBeforeARestartedLeaderVotes) {
  expect_linearizable(lease_scene::leader_restarts, {.has_drift = true});
}

TEST(LeasedReads, ALeaseEndsBeforeADeposedLeaderVotes) {
  expect_linearizable(lease_scene::leader_steps_down, {.has_drift = true});
}

TEST(LeasedReads, AHandOverWaitsForAHolderThatIsCutOff) {
  expect_linearizable(lease_scene::hand_over, {.has_drift = true},
                      {"lease.recalled_for_hand_over", "raft.leadership_handed_over"});
}

TEST(LeasedReads, AChangeOfVotersLeavesNoLeaseBehind) {
  expect_linearizable(lease_scene::change_of_voters, {});
}

TEST(LeasedReads, ASplitLeavesNoLeaseOnAMovedKey) {
  for (const auto kind : {quiet_kind::object, quiet_kind::attributes})
    expect_linearizable(lease_scene::split, {.kind = kind});
}

TEST(LeasedReads, AMergeLeavesNoLeaseOnAMovedKey) { expect_linearizable(lease_scene::merge, {}); }

TEST(LeasedReads, NoListingRefusalEventOrWatchTellsOfAChangeBeforeTheLeaseEnds) {
  expect_linearizable(lease_scene::change_learned_elsewhere, {}, {"lease.waited_out"});
}

TEST(LeasedReads, AGrantThatArrivesAfterItsRecallIsNotUsed) {
  expect_linearizable(lease_scene::recall_overtakes_grant, {}, {"lease.recalled"});
}

TEST(LeasedReads, ASwitchToTheStandbyLeavesNoLeaseBehind) {
  expect_linearizable(lease_scene::standby_switch, {.earlier_changes = 0, .has_drift = true});
}

TEST(LeasedReads, ARegionThatHearsOfATakeoverKeepsNoLease) {
  expect_linearizable(lease_scene::standby_takeover, {});
}

TEST(ConfirmedReads, ANodeThatWasFrozenWithItsClocksServesNothingOld) {
  for (const auto kind : {quiet_kind::object, quiet_kind::contents, quiet_kind::path})
    for (const auto scene : {lease_scene::holder_frozen, lease_scene::leader_frozen_with_holder})
      expect_linearizable(scene, {.kind = kind}, {"lease.confirmed", "lease.not_confirmed"});
}

TEST(ConfirmedReads, ACutOffHolderServesNothingOld) {
  for (const auto kind : {quiet_kind::object, quiet_kind::attributes, quiet_kind::contents,
                          quiet_kind::name, quiet_kind::download, quiet_kind::path})
    expect_linearizable(lease_scene::holder_cut_off, {.kind = kind, .by_clock = false},
                        {"lease.confirmed", "lease.recalled_by_confirmation"});
}

TEST(ConfirmedReads, StayLinearizableWhileLeadersVotersAndKeysMove) {
  for (const auto scene :
       {lease_scene::leader_cut_off_with_holder, lease_scene::leader_restarts,
        lease_scene::leader_steps_down, lease_scene::hand_over, lease_scene::change_of_voters,
        lease_scene::split, lease_scene::merge, lease_scene::standby_switch})
    expect_linearizable(scene, {.by_clock = false}, {"lease.confirmed"});
}

TEST(ConfirmedReads, AConfirmationServesOnlyTheReadsThatCameBeforeItsRequest) {
  expect_linearizable(lease_scene::late_confirmation, {}, {"lease.recalled_by_confirmation"});
}

TEST(ConfirmedReads, AGrantThatArrivesAfterAConfirmationHasRecalledItIsNotUsed) {
  expect_linearizable(lease_scene::confirmation_overtakes_grant, {}, {"lease.grant_overtaken"});
}

}  // namespace
}  // namespace dunlin::testkit
