/// The keys of `[[pool]]`.
#pragma once

#include "runtime/topology/sections.hpp"

namespace dunlin::topology {

/// Spare nodes of one role (docs/pools.md).
struct pool_settings {
  std::string name;
  role kind = role::access;
  bool acts = false;      ///< false: it only advises
  std::uint32_t min = 0;  ///< of its nodes that stay in use
  double grow_above = 0.7, shrink_below = 0.25;
  std::chrono::milliseconds grow_after = std::chrono::minutes(1);
  std::chrono::milliseconds shrink_after = std::chrono::minutes(30);
  std::uint32_t node_rate = 10'000;  ///< requests each second that fully load a database node
};

using pool_list = std::vector<pool_settings>;

void read_pools(file_reader& file);
void describe_pools(const settings& what, std::map<std::string, std::string>& into);
void check_pools(const draft& file, report& mistakes);

}  // namespace dunlin::topology
