/// Routes that show a jump of the clocks, and accept the new time. Internal to apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void show_clock(const admin_call& call);
void accept_clock(const admin_call& call);

}  // namespace dunlin::assembly
