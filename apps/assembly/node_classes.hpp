/// The roles of storage classes. Internal to apps/assembly.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_store_link(node_state& node);
result<void> keep_class_manager(node_state& node);
result<void> wake_class_manager(node_state& node, const map_change& change);
std::vector<v1::ClassChange> declared_classes(const topology::settings& in);

/// The list includes this node.
std::function<std::vector<node_id>()> connected_access_nodes(const node_context& of);

}  // namespace dunlin::assembly
