/// The handles of a node's replicator.
#pragma once

#include "messages/protobuf_mail.hpp"
#include "messages/replication/replication_orders.pb.h"

#include <caf/typed_actor.hpp>

namespace dunlin::replication {

/// The report says why an order could not be carried out.
using desk_actor = caf::typed_actor<caf::replies_to<ReplicationOrder>::with<ReplicationReport>>;

/// The other nodes of the cluster reach it under the role name "replicator".
using fellow_actor = caf::typed_actor<caf::replies_to<GetNodeState>::with<NodeState>>;

/// Other regions POST their calls to this path at a gate.
inline constexpr std::string_view gate_target = "/v1/replication";

}  // namespace dunlin::replication
