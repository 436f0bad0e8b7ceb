/// DAMAGE MODULE: the root partition keeps the list of lost objects and the progress of scrubs. The
/// other partitions say which pages their objects and files need (docs/decisions/0058).
#pragma once

#include "actors/partition/machine/modules.hpp"
#include "messages/damage/protocol.hpp"

namespace dunlin::damage {

inline constexpr table damage_table{39};

machine::module_spec damage_commands();

}  // namespace dunlin::damage
