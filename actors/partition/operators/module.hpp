/// The root partition's table of operators (docs/operators.md).
#pragma once

#include "actors/partition/machine/modules.hpp"
#include "messages/operators/protocol.hpp"

namespace dunlin::operators {

inline constexpr table operator_table{44};
/// Every node copies the whole table, and the console shows it in one answer.
inline constexpr std::size_t roster_bytes_max = 192U << 10U;

machine::module_spec operator_commands();

}  // namespace dunlin::operators
