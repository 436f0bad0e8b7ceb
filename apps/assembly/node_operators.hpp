/// The role that authenticates named operators, on every node.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_registrar(node_state& node);

}  // namespace dunlin::assembly
