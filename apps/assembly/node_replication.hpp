/// Starts the node's replicator. Internal to apps/assembly.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_replicator(node_state& node);

}  // namespace dunlin::assembly
