/// Shows the node's slow and hanging disks in its status and its metrics.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_disk_watcher(node_state& node);

}  // namespace dunlin::assembly
