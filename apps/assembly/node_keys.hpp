/// The role that gives a node its keyring and its way to Vault.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_key_manager(node_state& node);

}  // namespace dunlin::assembly
