/// OVERVIEW: the reports of all nodes as JSON for the pages. Pure.
#pragma once

#include "apps/console/reporter.hpp"

namespace dunlin::console {

/// Returns [{"node", "age_ms", "error", "body"}].
std::string report_json(const cluster_report& report);

/// Returns {"view", "racks", "reports"}. The view is that of `dunlin status --json`.
std::string overview_json(const topology::cluster& of, const cluster_report& statuses);

}  // namespace dunlin::console
