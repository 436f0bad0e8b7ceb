/// The handle of a node's envoy to other regions (docs/decisions/0029).
#pragma once

#include "messages/dunlin/v1/region.pb.h"
#include "messages/v1.hpp"
#include "messages/world.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

/// ENVOY: one on each node of a cluster that has gates.
using envoy_actor = caf::typed_actor<
    // When it is answered the node's world_board is at least as new. Errors: any, and then a claim
    // or release may have been made.
    caf::replies_to<envoy_wish>::with<envoy_answer>,
    // Of an operator. What cannot be done is said in the report.
    caf::replies_to<v1::RegionOrder>::with<v1::RegionReport>>;

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::envoy_wish)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::envoy_answer)
