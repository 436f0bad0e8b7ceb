/// The modules of partition commands that every node runs (docs/extending.md).
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::assembly {

/// Objects, buckets and users are part of the machine itself, so they are not listed.
inline std::vector<machine::module_spec> product_modules() { return {}; }

}  // namespace dunlin::assembly
