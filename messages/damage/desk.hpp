/// The handle of a node's scrub manager.
#pragma once

#include "messages/damage/damage.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::damage {

using desk_actor = caf::typed_actor<
    // The report says why an order could not be carried out.
    caf::replies_to<DamageOrder>::with<DamageReport>>;

}  // namespace dunlin::damage
