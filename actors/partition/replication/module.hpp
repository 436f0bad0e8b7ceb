/// The partition commands of standbys and replication rules (docs/decisions/0051).
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::replication {

machine::module_spec piece_commands();
machine::module_spec pair_commands();

}  // namespace dunlin::replication
