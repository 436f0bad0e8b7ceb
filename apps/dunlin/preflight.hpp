/// PREFLIGHT: finds what would stop the nodes of a cluster, or leave one of their features dead. It
/// calls the functions with which a node reads the same files, and it changes nothing.
#pragma once

#include "runtime/topology/topology.hpp"

#include <string>
#include <vector>

namespace dunlin::commands {

/// Each sentence appears once, even if it concerns several nodes.
struct preflight_findings {
  std::vector<std::string> failures, warnings, notes;
};

/// Reads the files of the nodes on this machine. If `only` names a node, it reads that node's files
/// wherever the node belongs.
preflight_findings preflight(const topology::cluster& of, const node_id& only);

}  // namespace dunlin::commands
