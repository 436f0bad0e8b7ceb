#include "apps/assembly/node_discovery.hpp"

#include "apps/assembly/nodes_status.hpp"

#include <caf/send.hpp>

namespace dunlin::assembly {

/// A group for each role, and one of all nodes.
static discovery::member member_of(const topology::cluster& in, const topology::node& node) {
  discovery::member made{node.name};
  const auto url = [&](const std::optional<topology::endpoint>& at) {
    return at ? in.s3_scheme() + "://" + at->text() : std::string{};
  };
  made.functions.push_back({"node", node.control.text()});
  for (const auto which : node.roles)
    made.functions.push_back(
        {std::string(to_string(which)), which == topology::role::access     ? url(node.s3)
                                        : which == topology::role::balancer ? url(node.balancer)
                                        : which == topology::role::storage  ? node.bulk.text()
                                                                            : node.control.text()});
  return made;
}

discovery_shell start_discovery(const node_context& of, joiner join) {
  discovery_options options;
  options.self = member_of(of.cluster, of.self);
  options.life = of.incarnation;
  options.seed = of.ports.random->next();
  options.counts = of.ports.counts;
  std::vector<discovery::member> founders;
  for (const auto& node : of.cluster.nodes) {
    founders.push_back(member_of(of.cluster, node));
    if (of.self.seed && node.control.text() == of.self.seed->text())
      options.joins_through = node.name;
  }
  options.founders = std::make_shared<const discovery::roster>(std::move(founders));
  // Others have the rest in their files.
  if (of.self.seed) options.self.about = to_json(of.self);
  options.knock = [links = of.links, seed = options.joins_through, about = options.self.about] {
    links->knock(seed, about);
  };
  options.tell = [links = of.links](const node_id& to, const v1::Gossip& said) {
    links->tell<discovery_actor>(to, "discovery", 0, said);
  };
  options.on_change = [join = std::move(join),
                       open = of.cluster.options.joins_by_seed](const discovery::member& one) {
    if (open && !one.about.empty() && one.state == discovery::health::alive)
      join(one.key, one.about);
  };
  auto daemon = spawn_discovery(of.system, std::move(options));
  of.links->serve("discovery", 0, discovery_actor(daemon));
  of.links->on_peer([daemon](const links::peer_event& event) {
    caf::anon_send(daemon, discovery_link{event.node, event.up, event.silent});
  });
  return daemon;
}

}  // namespace dunlin::assembly
