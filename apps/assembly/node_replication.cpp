#include "apps/assembly/node_replication.hpp"

#include "actors/replication/replicator.hpp"
#include "apps/assembly/node_classes.hpp"
#include "messages/releases.hpp"

namespace dunlin::assembly {

result<void> keep_replicator(node_state& node) {
  const auto& of = node.of;
  auto cluster = std::make_shared<cluster_io::setup>(*node.client_setup());
  cluster->hops = nullptr;
  const auto fellows = [links = of.links, peers = of.connected_peers()] {
    std::map<node_id, replication::fellow_actor> all;
    for (const auto& one : peers())
      all[one.first] = links->at<replication::fellow_actor>(one.first, "replicator");
    return all;
  };
  std::function<replication::helper_actor(const node_id&)> helper_at;
  if (cluster->coordinator && !of.plays_earlier_release())
    helper_at = [links = of.links](const node_id& name) {
      return links->at<replication::helper_actor>(name, "shipper");
    };
  const auto made = replication::spawn_replicator(
      of.system, {.cluster = cluster,
                  .envoy = node.region.envoy,
                  .world = node.region.world,
                  .calls = of.ports.calls,
                  .stores = of.ports.stores,
                  .holds = of.holds,
                  .tenants = node.offered.find<std::shared_ptr<tenants::board>>("tenant board"),
                  .workers = connected_access_nodes(of),
                  .helper_at = helper_at,
                  .fellows = fellows,
                  .is_upgraded = [older = of.node_older_than(
                                      release_of_replication)] { return older().empty(); },
                  .sealing_keys = of.options.sealing_keys,
                  .clock = of.ports.clock,
                  .counts = of.ports.counts,
                  .board = of.board,
                  .job_states = of.job_states,
                  .page_bytes = of.cluster.options.page_bytes,
                  .bytes_per_second = of.cluster.options.among_regions.replication_per_second,
                  .region = of.cluster.options.region});
  node.keep_and_offer("replicator", made.desk);
  node.offer("shipments", made.gate);
  of.links->serve("replicator", 0, made.fellow);
  if (helper_at) of.links->serve("shipper", 0, made.helper);
  if (node.region.envoy) caf::anon_send(node.region.envoy, made.desk);
  return {};
}

}  // namespace dunlin::assembly
