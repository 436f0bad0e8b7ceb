#include "actors/partition/leases/replica_terms.hpp"
#include "actors/partition_router/router_pool.hpp"
#include "actors/partition_router/secret_gate.hpp"
#include "apps/assembly/node_sealing.hpp"
#include "apps/assembly/role_starts.hpp"
#include "messages/cluster_map.hpp"

namespace dunlin::assembly {

/// Who has the root partition, or may know.
static std::vector<node_id> root_nodes(const node_state& node) {
  // Without a layout: where the file would place it, unless racks or nodes have changed since.
  // And the others: a node that was founded with another file hears of its mistake from them.
  // The router asks them all until it has a map, so they are few. If the root partition has moved
  // elsewhere, a peer brings the map.
  constexpr std::size_t asked_max = 16;
  auto all = node.of.founded ? voters_of(*node.of.founded, 0) : node.of.cluster.partition_nodes(0);
  for (const auto& one : node.of.nodes->all())
    if (all.size() < asked_max && one.roles.contains(topology::role::database) &&
        !maps::has(all, one.name))
      all.push_back(one.name);
  return all;
}

result<void> start_router(node_state& node) {
  partition_router_options options;
  options.self = node.of.self.name;
  options.incarnation = node.of.incarnation;
  options.root_nodes = root_nodes(node);
  options.hops = node.of.hops;
  options.secrets = std::make_shared<secret_gate>(secret_sealer_of(node.of.options));
  node.offer("secret sealer",
             std::make_shared<const crypto::secret_sealer>(secret_sealer_of(node.of.options)));
  options.find = [links = node.of.links](const node_id& at, partition_id id) {
    return links->at<partition_actor>(at, "partition", id);
  };
  node.database.terms = std::make_shared<leases::replica_terms>(options.self);
  options.own_term = std::bind_front(&leases::replica_terms::term_of, node.database.terms);
  constexpr unsigned processors_per_router = 4;
  std::vector<partition_router_shell> routers(
      std::max(1U, node.processors() / processors_per_router));
  for (auto& one : routers) {
    one = node.of.system.spawn(partition_router, options, node.of.ports.random.get(),
                               node.of.ports.counts.get());
    node.keep("partition router", one);
    options.incarnation = 0;  // only the first sends commands
  }
  node.offer("first router", routers.front());
  node.router = pool_routers(node.of.system, std::move(routers));
  if (node.of.options.opened_router) node.of.options.opened_router(node.router);
  return {};
}

}  // namespace dunlin::assembly
