/// KEPT LAYOUT: the cluster map as the folders on this machine have it, whether or not a node runs.
#pragma once

#include "apps/assembly/layout.hpp"

namespace dunlin::commands {

/// Returns nothing if the node has no map yet, or if its folder is on another machine.
std::optional<assembly::layout> kept_layout(const topology::node& of);

/// Returns the newest of all nodes.
std::optional<assembly::layout> newest_kept_layout(const topology::cluster& of);

}  // namespace dunlin::commands
