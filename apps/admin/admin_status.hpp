/// Routes that report the node's health and figures. Internal to apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void show_ready(const admin_call& call);
void show_status(const admin_call& call);
void show_coherence(const admin_call& call);
void show_jobs(const admin_call& call);
void show_metrics(const admin_call& call);

}  // namespace dunlin::assembly
