/// The role of the tenant manager.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

/// On an access node it also offers the "tenant board".
result<void> keep_tenant_manager(node_state& node);
result<void> follow_tenants(node_state& node, const map_change& change);
void deliver_usage(node_state& node);
void save_usage(node_state& node);

}  // namespace dunlin::assembly
