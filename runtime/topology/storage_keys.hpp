/// The sections that say how metadata and objects are stored.
#pragma once

#include "runtime/topology/sections.hpp"

namespace dunlin::topology {

void read_metadata_section(file_reader& file);
void read_wal_section(file_reader& file);
void read_objects_section(file_reader& file);

}  // namespace dunlin::topology
