// Who takes the requests of clients: the entry, the S3 and management services, the coordinator.
#include "actors/admission/connection/connection_table.hpp"
#include "actors/backup_gateway/backup_gateway.hpp"
#include "actors/coordinator/coordinator.hpp"
#include "actors/management/manage.hpp"
#include "actors/s3_gateway/acl/grants.hpp"
#include "actors/s3_gateway/cors.hpp"
#include "actors/s3_gateway/download_budget.hpp"
#include "actors/s3_gateway/hashing/hasher.hpp"
#include "actors/s3_gateway/s3_request.hpp"
#include "actors/s3_gateway/target.hpp"
#include "apps/assembly/node_inspection.hpp"
#include "apps/assembly/node_regions.hpp"
#include "apps/assembly/node_sealing.hpp"
#include "apps/assembly/role_starts.hpp"
#include "messages/cache_types.hpp"
#include "messages/services.hpp"
#include "runtime/identity/current_service.hpp"
#include "runtime/observe/goal_watch.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/resource_limits.hpp"
#include "runtime/observe/version.hpp"
#include "runtime/policy/wildcard.hpp"
#include "runtime/topology/storage_keys.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::assembly {

namespace {

std::shared_ptr<identity::current_service> sign_in_of(const node_state& node) {
  return node.offered.find<std::shared_ptr<identity::current_service>>(identity::service_name);
}

/// By which names clients may come, besides numeric addresses.
s3::endpoint_names names_of(const node_context& of, const topology::settings& now) {
  s3::endpoint_names out{now.s3_domains, {}, now.website_domains};
  out.any_host = now.s3_any_host;
  out.nodes = now.console.hosts;  // the console signs for the name that it has itself
  const auto add = [&](const topology::endpoint& at) { out.nodes.push_back(s3::lower(at.host)); };
  for (const auto& node : of.nodes->all()) {
    for (const auto& at : {node.control, node.bulk, node.admin})
      add(at);
    for (const auto& at : {node.s3, node.balancer, node.leg})
      if (at) add(*at);
  }
  for (const auto& one : of.cluster.options.endpoints)
    for (const auto& [node, at] : one.s3)
      add(at);
  return out;
}

s3_gateway_options with_settings(s3_gateway_options options, const node_context& of,
                                 const topology::settings& now) {
  options.protocol.names = names_of(of, now);
  options.protocol.object_bytes_max = now.object_bytes_max;
  options.protocol.ownership = s3::ownership_named(now.object_ownership).value();
  options.protocol.signature_v2 = now.signature_v2;
  for (const auto& proxy : now.trusted_proxies)
    options.trusted_proxies.push_back(policy::network_of(proxy).value());
  options.protocol.list_reachable_buckets = now.list_reachable_buckets;
  options.protocol.cors = s3::cors_for(now.cors_origins);
  options.protocol.limits_quotas = now.oversubscription.has_value();
  for (const auto& target : now.targets)
    options.protocol.event_targets.push_back(target.name);
  options.protocol.may_notify = [all = now.targets](const std::string& name,
                                                    const v1::BucketRecord& bucket) {
    const auto target = std::ranges::find(all, name, &topology::event_target::name);
    const auto is_its_account = [&](const std::string& one) {
      return one == "*" || one == accounts::of(bucket.owner());
    };
    return target != all.end() && std::ranges::any_of(target->accounts, is_its_account) &&
           std::ranges::any_of(target->buckets, [&](const std::string& pattern) {
             return policy::wildcard(pattern).matches(bucket.name());
           });
  };
  options.protocol.forwards_at_once = now.among_regions.forwards_at_once;
  options.protocol.offline_max = now.among_regions.offline_max;
  return options;
}

/// Returns the options that stay as they are while the node runs.
s3_gateway_options fixed_gateway_options(const node_state& node) {
  s3_gateway_options options;
  const auto& of = node.of;
  const auto& file = of.cluster.options;
  options.protocol.region = file.region;
  options.protocol.host_id = of.self.name;
  options.protocol.sealing_keys = of.options.sealing_keys;
  options.protocol.secrets = secret_sealer_of(of.options);
  options.protocol.piece_bytes = file.page_bytes;
  options.protocol.downloads = std::make_shared<s3::download_budget>(
      usable_memory(), request_gate::capacity(file.requests_max));
  options.protocol.lifecycle_day = file.lifecycle_day;
  options.protocol.small_bytes = file.small_bytes;
  options.forwarded_watches_max = std::max(file.requests_max / 8, 1U);
  options.protocol.direct = direct_options_of(of);
  options.protocol.sign_in = sign_in_of(node);
  options.protocol.tenants = node.offered.find<std::shared_ptr<tenants::board>>("tenant board");
  options.protocol.nodes = [nodes = of.nodes, self = of.self.name, peers = of.connected_peers()] {
    const auto connected = peers();
    std::vector<s3::node_summary> all;
    for (const auto& node : nodes->all())
      all.push_back({node.name, node.name == self || connected.contains(node.name),
                     std::string(node.name == self ? version() : "")});
    return all;
  };
  options.protocol.endpoints = [nodes = of.nodes, scheme = of.cluster.s3_scheme()] {
    std::vector<std::string> all;
    for (const auto& node : nodes->all()) {
      auto at = node.balancer ? node.balancer : node.s3;
      if (at && topology::wildcard(*at)) at->host = node.control.host;
      if (at) all.push_back(scheme + "://" + at->text());
    }
    return all;
  };
  return options;
}

/// Of one of the services that answer at the S3 listener.
s3_gateway_parts with_caches(s3_gateway_parts parts, const cache_part& caches,
                             std::uint64_t service) {
  parts.name = std::string(services::name_of(service));
  const auto& own = caches.of(service);
  for (const auto& [type, cache] : own)
    parts.caches.emplace(type, cache);
  if (own.contains(cached::object)) parts.leases = caches.leases;
  parts.lease_holder = caches.lease_holder;
  for (const auto& [other, theirs] : caches.services)
    for (const auto& [type, cache] : theirs)
      if (&theirs != &own) parts.beside.emplace(type, cache);
  return parts;
}

/// Starts each request in its service. A request keeps the settings with which it has begun.
struct live_gateway {
  s3_gateway_options fixed;
  s3_gateway_parts storing, managing;
  live<request_starter> start{};

  std::vector<std::string> host_names{};

  void use(const node_context& of, const topology::settings& now) {
    const auto options = with_settings(fixed, of, now);
    host_names = options.protocol.names.nodes;
    start.set(
        [s3 = s3_request_starter(options, storing), iam = s3_request_starter(options, managing),
         names = options.protocol.names](caf::local_actor& parent, http::exchange_ptr exchange) {
          const bool manages =
              iam::is_management_request(exchange->request()) &&
              !s3::read_host(s3::header_text(exchange->request(), "host"), names).website;
          return (manages ? iam : s3)(parent, std::move(exchange));
        });
  }
};

}  // namespace

static void start_access(node_state& node) {
  const auto& of = node.of;
  const auto& offered = node.offered;
  auto& made = node.access;
  coordinator_options options;
  options.self = of.self.name;
  options.writing.page_bytes = of.cluster.options.page_bytes;
  options.write_memory = of.cluster.options.sections.get<topology::write_settings>().memory;
  made.coordinator = of.system.spawn(
      coordinator, options,
      coordinator_parts{of.storage_at(),
                        of.connected_peers(),
                        node.link,
                        {node.router, node.caches.of(services::s3, cached::cluster_map)},
                        of.ports.random.get(),
                        of.hops,
                        node.storage.at_hand,
                        of.map,
                        offered.find<classes::store_link_actor>("store link"),
                        of.ports.counts,
                        node.storage.answers_at_hand});

  s3_gateway_parts parts;
  parts.world = node.region.world;
  parts.envoy = node.region.envoy;
  parts.forwards = of.ports.forwards;
  parts.router = node.router;
  parts.coordinator = made.coordinator;
  parts.clock = of.ports.clock;
  parts.random = of.ports.random;
  parts.numbers = of.ports.counts;
  parts.hops = of.hops;
  parts.map = of.map;
  parts.suspects = of.suspects;
  parts.watches = node.caches.watches;
  parts.send_callback = callback_sender_of(of);
  parts.keys = offered.find<std::shared_ptr<kms::keyring>>("keyring");
  parts.key_service = offered.find<kms::service_actor>("key service");
  parts.goals = offered.find<std::shared_ptr<goal_watch>>("goal watch");
  parts.traffic = offered.find<std::shared_ptr<bucket_traffic>>(bucket_traffic::role_name);
  parts.requests = offered.find<std::shared_ptr<request_watch>>("request watch");
  parts.targets = offered.find<events::desk_actor>("event desk");
  parts.file_manager = offered.find<files::manager_actor>("file manager");
  parts.recorder = offered.find<std::shared_ptr<audit::recorder>>("audit recorder");
  parts.auditor = offered.find<audit::desk_actor>("auditor");
  parts.registrar = offered.find<operators::registrar_actor>(operators::registrar_role);
  parts.admin_tokens = of.options.secrets;
  parts.hashers = offered.find<std::shared_ptr<const s3::hasher_pool>>("hashers");
  const auto refuse = recording_refusal(parts.recorder, parts.requests);
  if (node.storage.at_hand) parts.at_hand = std::bind_front(range_at_hand, node.storage.at_hand);
  auto managing = parts;
  parts.handle = s3::handle;
  managing.handle = iam::manage;
  managing.requests = nullptr;

  if (of.ports.direct)
    of.ports.direct->on_open =
        std::bind_front(&connection_table::add_direct, of.connections, std::ref(of.system));

  access_node_options access;
  access.gate = made.gate =
      std::make_shared<request_gate>(of.cluster.options.requests_max, refuse, of.steady_time());
  const auto requests = std::make_shared<live_gateway>();
  requests->fixed = fixed_gateway_options(node);
  requests->storing = with_caches(std::move(parts), node.caches, services::s3);
  requests->managing = with_caches(std::move(managing), node.caches, services::management);
  // The walk manager starts later, because it sends its requests to this gateway.
  const auto walker = std::make_shared<live<caf::actor_addr>>();
  node.offer("walk manager's address", walker);
  requests->fixed.protocol.wake_walks = [walker] {
    if (const auto to = caf::actor_cast<caf::actor>(*walker->get()))
      caf::anon_send(to, caf::update_atom::value);
  };
  requests->use(of, *of.settings->get());
  node.offer("s3 gateway", requests);
  access.start = [requests, actors = of.actors, open = of.connections, book = of.ports.book](
                     caf::local_actor& parent, http::exchange_ptr exchange) {
    show_request(*actors, *open, book.get(), exchange->request());
    return (*requests->start.get())(parent, std::move(exchange));
  };
  access.refuse = refuse;
  made.entry = of.system.spawn(access_node, std::move(access));
}

static void keep_hashers(node_state& node) {
  const s3::hasher_options options{node.processors(), node.of.options.own_threads,
                                   node.of.ports.counts};
  const auto hashers = std::make_shared<const s3::hasher_pool>(node.of.system, options);
  for (const auto& one : hashers->members())
    node.keep(one.name, one.actor);
  node.offer("hashers", hashers);
}

result<void> keep_access(node_state& node) {
  keep_hashers(node);
  node.offer("goal watch",
             std::make_shared<goal_watch>(node.of.steady_time(), node.of.ports.counts));
  const auto make_sign_in = [&of = node.of](const topology::settings& now) {
    return std::make_unique<identity::service>(now, of.self, of.board, of.ports.counts,
                                               of.ports.clock);
  };
  node.offer(identity::service_name,
             std::make_shared<identity::current_service>(make_sign_in, *node.of.settings->get()));
  start_access(node);
  node.keep("coordinator", node.access.coordinator);
  node.keep_and_offer("porter", spawn_porter(node.of.system, {node.manager_options(),
                                                              node.of.cluster.options.page_bytes,
                                                              secret_sealer_of(node.of.options)}));
  node.keep("access node", node.access.entry);
  return {};
}

void follow_access(node_state& node, const settings_change& change) {
  sign_in_of(node)->follow(change.before, change.now);
  node.offered.find<std::shared_ptr<live_gateway>>("s3 gateway")->use(node.of, change.now);
}

/// A relayed client names the node that it has dialled, which may have joined after this one.
result<void> learn_host_names(node_state& node, const map_change&) {
  const auto gateway = node.offered.find<std::shared_ptr<live_gateway>>("s3 gateway");
  const auto now = node.of.settings->get();
  if (names_of(node.of, *now).nodes != gateway->host_names) gateway->use(node.of, *now);
  return {};
}

result<void> listen_for_s3(node_state& node) {
  const auto& of = node.of;
  const auto requests = acceptor_of(node.access.entry, node.access.gate);
  node.offer("s3 entry", http::acceptor(requests));
  if (auto done = listen(of, node.region, requests, node.offered.find<http::acceptor>("shipments"));
      !done)
    return done;
  if (!of.ports.s3) return {};
  auto done =
      of.ports.s3->serve([requests, before = of.options.before_s3](http::exchange_ptr exchange) {
        if (!before || !before(exchange)) requests(std::move(exchange));
      });
  if (!done)
    log::error("node.s3_not_listening",
               {{"address", of.self.s3 ? of.self.s3->text() : of.self.leg->text()},
                {"reason", to_string(done.error())}});
  return done;
}

}  // namespace dunlin::assembly
