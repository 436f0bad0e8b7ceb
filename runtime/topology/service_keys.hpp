/// The sections of the services that clients and operators connect to.
#pragma once

#include "runtime/topology/sections.hpp"

namespace dunlin::topology {

void read_s3_section(file_reader& file);
void read_nfs_section(file_reader& file);
void read_console_section(file_reader& file);
void read_balance_section(file_reader& file);

}  // namespace dunlin::topology
