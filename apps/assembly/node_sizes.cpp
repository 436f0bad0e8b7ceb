#include "apps/assembly/node_sizes.hpp"

#include "actors/size_manager/size_manager.hpp"
#include "apps/assembly/node_classes.hpp"

namespace dunlin::assembly {

result<void> keep_size_manager(node_state& node) {
  auto cluster = std::make_shared<cluster_io::setup>(*node.client_setup());
  cluster->hops = nullptr;
  sizes::manager_options options{.cluster = cluster,
                                 .workers = connected_access_nodes(node.of),
                                 .job_states = node.of.job_states,
                                 .counts = node.of.ports.counts,
                                 .runs_jobs = node.has(topology::role::access)};
  node.keep_and_offer("size manager",
                      sizes::spawn_size_manager(node.of.system, std::move(options)));
  return {};
}

result<void> wake_size_manager(node_state& node, const map_change& /*change*/) {
  sizes::announce_map(node.offered.find<sizes::manager_actor>("size manager"));
  return {};
}

}  // namespace dunlin::assembly
