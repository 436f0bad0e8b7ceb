/// The handles of those who move partitions and copies between nodes (docs/decisions/0031).
#pragma once

#include "messages/dunlin/v1/layout.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

/// WARDEN: one a node. Role name "warden", instance 0. Makes the node work by the map that it is
/// given, if that is newer, and says what the node holds.
using warden_actor = caf::typed_actor<caf::replies_to<v1::Survey>::with<v1::Holdings>>;

/// CARRIER: one a storage node. Looks for work in the node's map, and says the part about pages.
using carrier_actor = caf::typed_actor<caf::replies_to<v1::Survey>::with<v1::Holdings>>;

/// STEWARD: one a node; each takes orders. What cannot be done is said in the report.
using steward_actor = caf::typed_actor<caf::replies_to<v1::LayoutOrder>::with<v1::LayoutReport>>;

}  // namespace dunlin
