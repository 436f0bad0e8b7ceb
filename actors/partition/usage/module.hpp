/// USAGE MODULE: adds what nodes have recorded to daily rows, exactly once (docs/decisions/0052).
#pragma once

#include "actors/partition/machine/modules.hpp"
#include "messages/tenants/protocol.hpp"

namespace dunlin::tenants {

inline constexpr table usage_table{38};

machine::module_spec usage_commands();

}  // namespace dunlin::tenants
