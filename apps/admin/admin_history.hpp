/// The actor that fills a node's history, and the route that shows it.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

/// Offers the history to show_history(). The actor ends with the node's manager.
void record_history(caf::actor_system& system, std::shared_ptr<metrics> counts,
                    admin_options& admin);

void show_history(const admin_call& call);

}  // namespace dunlin::assembly
