/// ACTOR STATES: how the actors without a status message answer GetState (U8). Internal to
/// apps/assembly.
#pragma once

#include "actors/inspector/named_actor.hpp"
#include "runtime/observe/metrics.hpp"

namespace dunlin::assembly {

/// `kind` is the actor's name without a number, such as "nfs_gateway".
inspection::named_actor with_state(const std::string& kind, caf::actor_addr address,
                                   const metrics& counts);

}  // namespace dunlin::assembly
