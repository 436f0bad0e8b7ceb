/// Routes that show actors, requests, traffic and the log as JSON. Internal to apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void show_actors(const admin_call& call);
void show_requests(const admin_call& call);
void show_traffic(const admin_call& call);
void show_log(const admin_call& call);
void show_nfs_clients(const admin_call& call);
void show_bucket_view(const admin_call& call);
void show_protection(const admin_call& call);
/// Serves /tenants/ and /usage/.
void show_tenants(const admin_call& call);

}  // namespace dunlin::assembly
