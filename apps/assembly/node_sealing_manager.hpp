/// Starts a node's sealing manager.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_sealing_manager(node_state& node);

}  // namespace dunlin::assembly
