/// USAGE MODULE: adds what nodes have recorded to daily rows, exactly once (docs/decisions/0052).
/// The rows lie in ledgers, and in the root partition until it has agreed to use those.
#pragma once

#include "actors/partition/machine/modules.hpp"
#include "messages/tenants/protocol.hpp"

namespace dunlin::tenants {

machine::module_spec usage_commands();

}  // namespace dunlin::tenants
