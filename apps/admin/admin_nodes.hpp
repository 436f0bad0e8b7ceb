/// Routes that show the topology in use, and let a node join it. Internal to apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void show_nodes(const admin_call& call);
void admit_node(const admin_call& call);

}  // namespace dunlin::assembly
