/// What the class managers of other nodes ask of an access node.
#pragma once

#include "messages/classes/recoding.pb.h"
#include "messages/layout.hpp"

namespace dunlin::classes {

using helper_actor = caf::typed_actor<
    // Rewrites the range within this node's own budget.
    caf::replies_to<RecodeRange>::with<RecodeReport>>;

}  // namespace dunlin::classes
