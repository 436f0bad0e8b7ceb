/// POST /cache: instructions to near caches, checked as the topology file is. Internal to
/// apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

/// The body {"type": T, "service": N, "set": {KEY: VALUE, …}} sets
/// parameters of T as [cache.T] would; {"type": T, "service": N, "drop": true} drops what is held.
/// Without service all of them are meant, without type (drop only) every type.
void change_near_caches(const admin_call& call);

}  // namespace dunlin::assembly
