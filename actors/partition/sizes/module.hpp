/// SIZES MODULE: reads a partition's sums for one bucket, and keeps the quota of a split bucket
/// informed (docs/decisions/0075).
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::sizes {

machine::module_spec sums_commands();

}  // namespace dunlin::sizes
