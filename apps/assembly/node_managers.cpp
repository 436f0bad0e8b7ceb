// The managers that need little wiring, and the node manager.
#include "actors/access_node/access_node.hpp"
#include "actors/operators/registrar.hpp"
#include "actors/scrub/scrub_manager.hpp"
#include "actors/size_manager/size_manager.hpp"
#include "actors/walk_manager/walk_manager.hpp"
#include "apps/assembly/role_starts.hpp"
#include "apps/assembly/seed.hpp"
#include "messages/cluster_map.hpp"
#include "messages/declarations/readiness.hpp"
#include "messages/operators/protocol.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/links/pages/bulk_watch.hpp"
#include "runtime/observe/bucket_traffic.hpp"
#include "runtime/observe/goal_watch.hpp"
#include "runtime/observe/request_watch.hpp"

namespace dunlin::assembly {

result<void> keep_scrub_manager(node_state& node) {
  const auto& of = node.of;
  auto options = node.manager_options<damage::scrub_options>();
  options.storage_at = of.storage_at();
  options.peers = of.connected_peers();
  options.stores_pages = node.has(topology::role::storage);
  options.bytes_per_second = {of.settings, &topology::settings::repair_per_second};
  options.scrub_interval = {of.settings, &topology::settings::scrub_interval};
  if (const auto tuned = of.options.tuning.collect_interval; tuned.count() > 0)
    options.interval = tuned;
  node.keep_and_offer("scrub manager", damage::spawn_scrub_manager(of.system, std::move(options)));
  return {};
}

/// A replica that rests would notice the new interval only at its next scrub.
void follow_scrub_interval(node_state& node, const settings_change& change) {
  if (change.now.scrub_interval == change.before.scrub_interval) return;
  for (const auto& [id, one] : node.database.replicas->all())
    caf::anon_send(one.replica, rest_call{.wakes = true});
}

result<void> keep_registrar(node_state& node) {
  const auto options = node.manager_options(operators::long_patience);
  node.keep_and_offer(operators::registrar_role,
                      operators::spawn_registrar(node.of.system, options));
  return {};
}

result<void> keep_walk_manager(node_state& node) {
  auto options = node.manager_options<walks::manager_options>();
  options.gateway = {acceptor_of(node.access.entry, node.access.gate),
                     node.offered.find<decltype(options.gateway.secrets)>("secret sealer"),
                     node.of.cluster.options.region};
  const auto manager = walks::spawn_walk_manager(node.of.system, std::move(options));
  node.keep("walk manager", manager);
  node.offered.find<std::shared_ptr<live<caf::actor_addr>>>("walk manager's address")
      ->set(manager.address());
  return {};
}

result<void> keep_size_manager(node_state& node) {
  node.keep_and_offer("size manager",
                      sizes::spawn_size_manager(node.of.system, node.manager_options()));
  return {};
}

result<void> wake_size_manager(node_state& node, const map_change& /*change*/) {
  caf::anon_send(
      caf::actor_cast<caf::actor>(node.offered.find<sizes::manager_actor>("size manager")),
      caf::update_atom::value);
  return {};
}

result<void> offer_request_watch(node_state& node) {
  node.offer("request watch", std::make_shared<request_watch>(node.of.steady_time()));
  node.offer(bucket_traffic::role_name, std::make_shared<bucket_traffic>(node.of.steady_time()));
  return {};
}

result<void> start_manager(node_state& node) {
  node.offer("links", std::weak_ptr(node.of.links));
  node.offer("hops", node.of.hops);
  node_manager_options options;
  options.self = node.of.self.name;
  options.incarnation = node.of.incarnation;
  options.warnings = node.of.options.warnings;
  const auto room = node.has(topology::role::database) ? node.of.room : nullptr;
  const auto goals = node.offered.find<std::shared_ptr<goal_watch>>("goal watch");
  options.more_warnings = [loss = node.of.loss, board = node.of.board, room, goals] {
    auto all = loss->warnings();
    if (goals) std::ranges::move(goals->warnings(), std::back_inserter(all));
    if (auto full = room ? room->shortage() : std::string{}; !full.empty())
      all.push_back(std::move(full));
    for (auto& one : board->all(notices::weight::warning))
      all.push_back(std::move(one));
    return all;
  };
  const auto requests = node.offered.find<std::shared_ptr<request_watch>>("request watch");
  options.troubles = [board = node.of.board, requests] {
    auto all = board->named(notices::weight::trouble);
    std::ranges::move(requests->troubles(), std::back_inserter(all));
    return all;
  };
  if (node.has(topology::role::access))
    for (const auto& key : node.of.options.sealing_keys)
      options.sealing_keys.emplace_back(crypto::name_of_key(key));
  options.on_fatal = node.of.options.on_fatal;
  options.roster = roster_teller(node.of);
  options.is_leaving = [board = node.of.map, name = options.self](partition_id id) {
    const auto map = board->get();
    const auto* record = map ? maps::find_partition(*map, id) : nullptr;
    return record != nullptr && !record->ordered().empty() && !maps::has(record->ordered(), name);
  };
  options.space = [storage = &node.of.ports.storage] { return storage->space(); };
  const auto unreachable = node.offered.find<links::unreachable_peers>("unreachable bulk ports");
  options.peers = [links = node.of.links, nodes = node.of.nodes, unreachable] {
    std::vector<v1::PeerStatus> all;
    for (const auto& peer : links->peers()) {
      if (nodes->is_removed(peer.node) || (!peer.connected && nodes->is_spare(peer.node))) continue;
      auto& one = all.emplace_back();
      one.set_node(peer.node);
      one.set_connected(peer.connected);
      one.set_error(peer.last_error);
      one.set_idle(peer.idle);
      one.set_bulk_unreachable(unreachable && unreachable->lock()->contains(peer.node));
    }
    return all;
  };
  options.waits = node.asks_others();
  if (const auto given = node.of.options.tuning.ready_interval; given.count() > 0)
    options.look_interval_min = options.look_interval = given;
  else if (node.of.options.own_threads && node.of.cluster.nodes.size() == 1)
    options.look_interval_min = std::chrono::milliseconds(10);
  options.is_prepared = node.of.options.is_prepared;
  if (const auto is_applied =
          node.offered.find<declarations::readiness>(declarations::readiness_role))
    options.is_prepared = [others = options.is_prepared, is_applied] {
      return (!others || others()) && is_applied();
    };
  // A seed may be large, and those who lead or elect the root partition are enough to propose it.
  if (node.of.options.seed && !options.waits && !node.of.map->get() &&
      node.database.replicas->all().contains(0)) {
    options.seed = make_seed(node.of.cluster, *node.of.options.seed);
    if (node.of.founded) *options.seed->mutable_map() = *node.of.founded;
  }

  node_roles roles;
  roles.router = node.router;
  for (const auto& [id, one] : node.database.replicas->all()) {
    roles.replicas.emplace(id, one.replica);
    roles.watched.emplace_back("partition " + std::to_string(id), one.replica.address());
  }
  if (node.storage.service.node) roles.storage = node.storage.service.node;
  roles.queue = node.queue;
  if (node.caches.subscriber) roles.subscribers.push_back(node.caches.subscriber);
  for (const auto& [service, caches] : node.caches.services)
    for (const auto& [type, cache] : caches)
      roles.caches.push_back(cache);
  for (const auto& [name, role] : node.kept)
    roles.watched.emplace_back(name, role.address());
  node.manager = node.of.system.spawn(node_manager, std::move(options), std::move(roles));
  node.of.links->serve("node_manager", 0, node_manager_actor(node.manager));
  return {};
}

}  // namespace dunlin::assembly
