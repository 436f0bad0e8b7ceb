/// A node's discovery daemon, and the nodes that join through it. Internal to apps/assembly.
#pragma once

#include "actors/discovery/discovery.hpp"
#include "apps/assembly/node_parts.hpp"

namespace dunlin::assembly {

/// Of a node that has knocked, or that others have let in: what it says about itself.
using joiner = std::function<void(const node_id& name, const std::string& about)>;

/// It has its first turn when it is first told something.
discovery_shell start_discovery(const node_context& of, joiner join);

}  // namespace dunlin::assembly
