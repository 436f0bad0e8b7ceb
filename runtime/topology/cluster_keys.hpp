/// The sections that name the cluster and its nodes, and relate it to other regions.
#pragma once

#include "runtime/topology/sections.hpp"

namespace dunlin::topology {

void read_cluster_section(file_reader& file);
void read_discovery_section(file_reader& file);
void read_region_section(file_reader& file);
void read_nodes(file_reader& file);

}  // namespace dunlin::topology
