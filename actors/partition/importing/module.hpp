/// IMPORT MODULE: records in a bucket where it was imported from (docs/decisions/0073).
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::importing {

machine::module_spec origin_commands();

}  // namespace dunlin::importing
