/// The routes of `dunlin kms` and of the console's page of keys.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

admin_route kms_orders_route();
admin_route kms_keys_route();

}  // namespace dunlin::assembly
