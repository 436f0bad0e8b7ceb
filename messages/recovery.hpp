/// The handle through which partitions that have lost a majority are recovered
/// (docs/decisions/0039).
#pragma once

#include "messages/dunlin/v1/recovery.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

/// RECOVERY: every node has one. It needs no leader, not even of the root partition.
using recovery_actor = caf::typed_actor<
    // Asks all database nodes, makes a plan, and takes its next step if the order allows that.
    caf::replies_to<v1::RecoveryOrder>::with<v1::RecoveryPlan>,
    // Does this node's part of a step.
    caf::replies_to<v1::RecoveryStep>::with<v1::RecoveryState>>;

}  // namespace dunlin
