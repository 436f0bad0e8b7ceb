/// The handles of a node's sealing manager.
#pragma once

#include "messages/layout.hpp"
#include "messages/sealing/sealing.pb.h"

namespace dunlin::sealing {

using desk_actor = caf::typed_actor<caf::replies_to<SealingOrder>::with<SealingReport>>;

/// What the managers of other nodes ask.
using peer_actor = caf::typed_actor<caf::replies_to<GetKeys>::with<NodeKeys>>;

}  // namespace dunlin::sealing
