/// The routes under /v1/operators.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void serve_operators(const admin_call& call);

}  // namespace dunlin::assembly
