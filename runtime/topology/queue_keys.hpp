/// The sections of the message queues, and of the near caches that they update.
#pragma once

#include "runtime/topology/sections.hpp"

namespace dunlin::topology {

void read_queue_section(file_reader& file);
void read_faults_section(file_reader& file);
void read_cache_sections(file_reader& file);

}  // namespace dunlin::topology
