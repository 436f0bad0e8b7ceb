#include "actors/file_manager/file_manager.hpp"
#include "actors/nfs_gateway/nfs_gateway.hpp"
#include "actors/s3_gateway/acl/grants.hpp"
#include "actors/s3_gateway/target.hpp"
#include "apps/assembly/nfs_addresses.hpp"
#include "apps/assembly/role_starts.hpp"
#include "messages/cache_types.hpp"
#include "messages/cluster_settings/desk.hpp"
#include "messages/services.hpp"
#include "runtime/kerberos/context.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/resource_limits.hpp"
#include "runtime/rpc/server.hpp"
#include "runtime/topology/nfs_state_keys.hpp"
#include "runtime/unix_users/directory.hpp"

namespace dunlin::assembly {

cluster_io::callback_sender callback_sender_of(const node_context& of) {
  return [links = of.links](const node_id& to, const std::string& callback) {
    links->tell<nfs::callback_actor, files::Callback>(
        to, "nfs_callbacks", 0, std::make_shared<const std::string>(callback));
  };
}

static files::lease_options leases_of(const node_context& of) {
  const auto state = section_of<topology::nfs_state_settings>;
  return {{of.settings, [state](const auto& now) { return state(now).courtesy; }},
          {of.settings, [state](const auto& now) { return state(now).delegations; }},
          of.board};
}

template <class Value>
static following<Value> nfs_setting(const node_context& of, Value topology::nfs_settings::*key) {
  return {of.settings,
          [key](const topology::settings& now) -> const Value& { return now.nfs.*key; }};
}

static v1::BucketAcls::Ownership ownership_in(const topology::settings& now) {
  return s3::ownership_named(now.object_ownership).value();
}

result<void> keep_file_manager(node_state& node) {
  const auto& of = node.of;
  const auto& set = of.cluster.options;
  files::order_options orders{set.region,
                              nfs_setting(of, &topology::nfs_settings::clients),
                              [](std::string_view name) {
                                return s3::valid_bucket_name(name) &&
                                       s3::valid_new_bucket_name(name);
                              },
                              !set.nfs.keytab.empty(),
                              !set.nfs.certificate.empty(),
                              {of.settings, ownership_in}};
  orders.snapshots = {of.ports.clock, of.ports.counts};
  orders.addresses_of = [nodes = of.nodes, endpoints = set.endpoints](std::string_view account) {
    return nfs_addresses(*nodes, endpoints, account);
  };
  auto options = node.manager_options<files::manager_options>();
  options.orders = std::move(orders);
  options.lease = set.nfs.lease;
  options.envoy = node.region.envoy;
  options.leases = leases_of(of);
  node.keep_and_offer("file manager", files::spawn_manager(of.system, std::move(options)));
  return {};
}

/// Each processor needs a few large calls to stay busy.
static std::size_t nfs_bytes_max(const node_state& node) {
  constexpr std::size_t bytes_per_processor = 6U << 20U, share_of_memory = 32;
  auto bytes = bytes_per_processor * node.processors();
  if (const auto limit = node.of.options.memory_bytes; limit > 0)
    bytes = std::min<std::size_t>(bytes, limit / share_of_memory);
  return std::max(bytes, rpc::server_options().held_bytes_max);
}

result<void> keep_nfs_gateway(node_state& node) {
  const auto& of = node.of;
  if (!node.has(topology::role::access) || (!of.self.leg && !of.ports.nfs)) return {};
  const auto& set = of.cluster.options;
  auto cluster = std::make_shared<cluster_io::setup>(*node.client_setup());
  for (const auto type : {cached::bucket, cached::file, cached::user})
    cluster->caches.emplace(type, node.caches.of(services::s3, type));
  cluster->leases = node.caches.leases;
  cluster->lease_holder = node.caches.lease_holder;
  if (node.storage.at_hand) cluster->at_hand = std::bind_front(range_at_hand, node.storage.at_hand);
  try {
    if (!set.nfs.keytab.empty() && of.options.own_threads) kerberos::check_keytab(set.nfs.keytab);
  } catch (const kerberos::failure& why) {
    log::error("node.keytab_not_read", {{"reason", why.reason}});
    return ec::invalid_argument;
  }
  auto gateways = nfs::spawn_gateways(
      of.system, node.processors(),
      {.node = of.self.name,
       .incarnation = of.incarnation,
       .cluster = "dunlin/" + set.region + "/" + set.name,
       .lease = set.nfs.lease,
       .small_bytes = set.small_bytes,
       .clock = of.ports.clock,
       .random = of.ports.random,
       .counts = of.ports.counts,
       .board = of.board,
       .grants_delegations = leases_of(of).allows_delegations,
       .keytab = set.nfs.keytab,
       .principals = nfs_setting(of, &topology::nfs_settings::principals),
       .high_ports = nfs_setting(of, &topology::nfs_settings::high_ports),
       .users =
           std::make_shared<unix_users::directories>(set.sections.get<topology::user_sources>().all,
                                                     of.ports.users, of.board, of.ports.counts),
       .tenants = node.offered.find<std::shared_ptr<tenants::board>>("tenant board"),
       .goals = node.offered.find<std::shared_ptr<goal_watch>>("goal watch"),
       .requests = node.offered.find<std::shared_ptr<request_watch>>("request watch"),
       .traffic = node.offered.find<std::shared_ptr<bucket_traffic>>(bucket_traffic::role_name),
       .audit_sink = node.offered.find<std::shared_ptr<audit::sink>>(audit::sink_name),
       .has_settings = node.offered.find<std::function<bool()>>(cluster_settings::may_serve_name)},
      cluster);
  for (const auto& one : gateways.actors)
    node.keep("nfs gateway", one);
  of.links->serve("nfs_callbacks", 0,
                  caf::actor_cast<nfs::callback_actor>(gateways.actors.front()));
  node.drain_closes = std::move(gateways.drain_closes);
  node.nfs = std::make_shared<rpc::server>(
      rpc::server_options{set.nfs.connections_max, of.ports.counts, of.ports.book, of.ports.direct,
                          of.board, nfs_bytes_max(node),
                          std::max<std::size_t>(nfs_bytes_max(node), usable_memory() / 8)},
      std::move(gateways.calls));
  return {};
}

result<void> listen_for_nfs(node_state& node) {
  const auto& of = node.of;
  if (!of.ports.nfs) return {};
  const sockets::endpoint where{of.self.nfs->host, of.self.nfs->port};
  const auto done = of.self.balancer ? node.balance.lines->listen_for_rpc(*of.ports.nfs, where)
                                     : node.nfs->listen(*of.ports.nfs, where);
  if (done) return {};
  log::error("node.nfs_not_listening",
             {{"address", of.self.nfs->text()}, {"reason", to_string(done.error())}});
  return done.error();
}

}  // namespace dunlin::assembly
