/// The role that scrubs objects and keeps the list of the lost ones.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

result<void> keep_scrub_manager(node_state& node);

}  // namespace dunlin::assembly
