/// What lets the partitions of a node rest (docs/decisions/0054).
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

/// Starts the heartbeat merger of a database node. It must come before the replicas.
result<void> keep_heartbeat_merger(node_state& node);

/// Returns the partitions whose news a queue needs, and the nodes that hold them.
queue_partitions partitions_for_queue(const node_context& of);

}  // namespace dunlin::assembly
