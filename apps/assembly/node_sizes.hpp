/// The role that reports the sizes of buckets.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_size_manager(node_state& node);
result<void> wake_size_manager(node_state& node, const map_change& change);

}  // namespace dunlin::assembly
