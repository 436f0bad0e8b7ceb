#include "apps/assembly/node_damage.hpp"

#include "actors/scrub/scrub_manager.hpp"
#include "apps/assembly/node_classes.hpp"

namespace dunlin::assembly {

result<void> keep_scrub_manager(node_state& node) {
  const auto& of = node.of;
  auto cluster = std::make_shared<cluster_io::setup>(*node.client_setup());
  cluster->hops = nullptr;
  damage::scrub_options options{.cluster = cluster,
                                .storage_at = of.storage_at(),
                                .peers = of.connected_peers(),
                                .workers = connected_access_nodes(of),
                                .clock = of.ports.clock,
                                .job_states = of.job_states,
                                .stores_pages = node.has(topology::role::storage),
                                .bytes_per_second = of.cluster.options.repair_per_second,
                                .scrub_interval = of.cluster.options.scrub_interval};
  if (const auto tuned = of.options.tuning.collect_interval; tuned.count() > 0)
    options.interval = tuned;
  node.keep_and_offer("scrub manager", damage::spawn_scrub_manager(of.system, std::move(options)));
  return {};
}

}  // namespace dunlin::assembly
