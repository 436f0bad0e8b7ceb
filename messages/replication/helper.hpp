/// What the replicators of other nodes ask of an access node.
#pragma once

#include "messages/protobuf_mail.hpp"
#include "messages/replication/transfers.pb.h"

#include <caf/typed_actor.hpp>

namespace dunlin::replication {

using helper_actor = caf::typed_actor<
    // Reads the bytes, and sends them within this node's own budget.
    caf::replies_to<Transfer>::with<TransferReport>>;

}  // namespace dunlin::replication
