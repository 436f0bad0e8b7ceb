/// Finds the rows that need a sealing key, and replaces them with rewrapped ones. It has no table,
/// and it never sees a sealing key (docs/decisions/0071).
#pragma once

#include "actors/partition/machine/modules.hpp"
#include "messages/sealing/protocol.hpp"

namespace dunlin::sealing {

machine::module_spec rewrap_commands();

}  // namespace dunlin::sealing
