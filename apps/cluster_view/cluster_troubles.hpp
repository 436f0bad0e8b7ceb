/// CLUSTER TROUBLES: what no single node can see, but the answers of all nodes show. Pure.
#pragma once

#include "apps/cluster_view/cluster_view.hpp"

namespace dunlin::commands {

/// Returns a sentence for each reason why the cluster is not ok. It judges the members and the data
/// that the cluster reports, whatever the topology file lists. `holders` are those of the newest
/// map.
std::vector<std::string> cluster_troubles(const cluster_view& view,
                                          const std::vector<node_answer>& answers,
                                          const std::vector<node_id>& holders);

}  // namespace dunlin::commands
