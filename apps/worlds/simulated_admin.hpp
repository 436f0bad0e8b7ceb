/// SIMULATED ADMIN: the routes of the admin API that scenarios use, on a simulated node.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "apps/worlds/world.hpp"

namespace dunlin::worlds {

/// Serves /layout, /region, /balance, /backup and /recover. `region` is that of the node.
void post_to_simulated(testkit::virtual_cluster& cluster, const topology::cluster& region,
                       const node_id& node, const std::string& path, std::string body,
                       std::function<void(s3_answer)> done);

}  // namespace dunlin::worlds
