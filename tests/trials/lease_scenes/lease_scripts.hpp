/// The scripts of the lease scenes, which lease_scenes.hpp lists.
#pragma once

#include "tests/trials/lease_scenes/lease_stage.hpp"
#include "tests/trials/regions/standby_world.hpp"

namespace dunlin::testkit::lease_scripts {

// ---- cluster_scripts.cpp: on the cluster of the directed trials ----

void cut_off_holder(lease_stage& stage);
void pause_holder(lease_stage& stage);
void cut_off_leader_with_holder(lease_stage& stage);
void restart_leader(lease_stage& stage);
void depose_leader(lease_stage& stage);
void hand_over(lease_stage& stage);
void change_voters(lease_stage& stage);
void split(lease_stage& stage);
void merge(lease_stage& stage);
/// The object must be absent.
void learn_elsewhere(lease_stage& stage);
void overtake_grant(lease_stage& stage);
void freeze_holder(lease_stage& stage);
void freeze_leader_with_holder(lease_stage& stage);
void delay_confirmation(lease_stage& stage);
void overtake_grant_by_confirmation(lease_stage& stage);

// ---- standby_scripts.cpp: the holder is in the first region, and the writer in the second ----

void switch_to_standby(standby_world& world, lease_stage& stage);
void promote_standby(standby_world& world, lease_stage& stage);

}  // namespace dunlin::testkit::lease_scripts
