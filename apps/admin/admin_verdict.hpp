/// What needs the answers of all nodes: the metrics of the verdict, and whether a node can be
/// stopped. Internal to apps/admin.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void show_can_stop(const admin_call& call);

/// Sets the gauges of the troubles and the verdict, and calls `done`. If a node is slow to answer,
/// `done` comes first, and the next scrape shows the result.
void measure_verdict(const admin_call& call, std::function<void()> done);

}  // namespace dunlin::assembly
