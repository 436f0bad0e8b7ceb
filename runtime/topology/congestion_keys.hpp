/// The keys of `[congestion]`.
#pragma once

#include "runtime/topology/sections.hpp"

namespace dunlin::topology {

/// How a storage node orders the reads that wait for its disks (F9).
struct congestion_settings {
  std::string method = "auto";
  std::uint32_t threshold = 8;  ///< waiting reads of one object or file
  std::chrono::milliseconds wait_max{1000};
};

void read_congestion_section(file_reader& file);

}  // namespace dunlin::topology
