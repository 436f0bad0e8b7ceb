/// The root partition keeps the logging settings of buckets, and the last use of each access key.
#pragma once

#include "actors/partition/machine/modules.hpp"
#include "messages/audit/protocol.hpp"

namespace dunlin::audit {

inline constexpr table key_use_table{42};

machine::module_spec audit_commands();

}  // namespace dunlin::audit
