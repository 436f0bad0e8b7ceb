/// The handle of a node's class manager.
#pragma once

#include "messages/classes/orders.pb.h"
#include "messages/layout.hpp"

namespace dunlin::classes {

using manager_actor = caf::typed_actor<
    // The report says why an order could not be carried out.
    caf::replies_to<ClassOrder>::with<ClassReport>,
    // The node has a new cluster map.
    caf::reacts_to<caf::update_atom>>;

}  // namespace dunlin::classes
