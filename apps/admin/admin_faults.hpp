/// Routes that show and set the deliberate loss of cache updates. Internal to apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void show_faults(const admin_call& call);
void set_faults(const admin_call& call);

}  // namespace dunlin::assembly
