#include "apps/assembly/roles.hpp"

#include "apps/assembly/node_settings.hpp"
#include "apps/assembly/role_starts.hpp"
#include "messages/cache_types.hpp"
#include "runtime/observe/resource_limits.hpp"

namespace dunlin::assembly {

namespace {

using topology::role;

std::vector<role_description>& all_roles() {
  static std::vector<role_description> all{
      {.name = "audit sink", .start = offer_audit_sink},
      {.name = "request watch", .needs_layout = false, .start = offer_request_watch},
      {.name = "router", .needs_layout = false, .start = start_router},
      {.name = "folder", .needs_layout = false, .start = keep_folder_roles},
      {.name = "settings",
       .needs_layout = false,
       .start = keep_settings_desk,
       .listen = {follow_cluster_settings}},
      {.name = "discovery",
       .needs_layout = false,
       .start = keep_discovery,
       .listen = {knock, 3},
       .drain = {[](node_state& node) { caf::anon_send(node.discovery, discovery_leave{}); }}},
      {.name = "envoy", .start = keep_envoy},
      {.name = "steward",
       .start = keep_steward,
       .on_map = {wake_steward},
       .on_settings = {tell_steward}},
      {.name = "key manager", .start = keep_key_manager, .on_settings = {follow_kms}},
      {.name = "file manager", .start = keep_file_manager},
      {.name = "events", .start = keep_event_roles, .on_settings = {follow_targets}},
      {.name = "page link", .start = keep_page_link},
      {.name = "log", .start = keep_log},
      {.name = "heartbeat merger", .enabled_by = role::database, .start = keep_heartbeat_merger},
      {.name = "database",
       .enabled_by = role::database,
       .start = keep_database,
       .drain = {hand_over_leaderships},
       .on_map = {rehost}},
      {.name = "caches",
       .start = start_near_caches,
       .on_map = {tell_caches, 3},
       .on_settings = {tune_caches}},
      {.name = "queue", .enabled_by = role::queue, .start = keep_queue, .on_map = {tell_queue, 2}},
      {.name = "feeds",
       .enabled_by = role::queue,
       .start = keep_feeds,
       .on_settings = {follow_feeds}},
      {.name = "recovered log", .start = release_log},
      {.name = "storage",
       .enabled_by = role::storage,
       .start = keep_storage,
       .listen = {[](node_state& node) { return listen(node.of, node.door); }, 2}},
      {.name = "page server", .start = keep_page_server},
      {.name = "store link", .start = keep_store_link},
      {.name = "tenants",
       .start = keep_tenant_manager,
       .drain = {deliver_usage},
       .on_map = {follow_tenants},
       .stop = {save_usage},
       .on_settings = {follow_concurrency}},
      {.name = "auditor",
       .start = keep_auditor,
       .listen = {connect_auditor},
       .stop = {close_audit_files},
       .on_settings = {follow_audit}},
      {.name = "operators", .start = keep_registrar},
      {.name = "access",
       .enabled_by = role::access,
       .start = keep_access,
       .listen = {listen_for_s3},
       .on_map = {learn_host_names},
       .on_settings = {follow_access}},
      {.name = "class manager", .start = keep_class_manager, .on_map = {wake_class_manager}},
      {.name = "replicator", .start = keep_replicator},
      {.name = "balance",
       .start = keep_balance,
       .listen = {listen_for_clients, 1},
       .on_map = {tell_balance, 1}},
      {.name = "warden", .start = keep_warden},
      {.name = "nfs", .start = keep_nfs_gateway, .listen = {listen_for_nfs}},
      {.name = "scrub manager",
       .start = keep_scrub_manager,
       .on_settings = {follow_scrub_interval}},
      {.name = "sealing manager", .start = keep_sealing_manager},
      {.name = "secret keeper", .needs_layout = false, .start = keep_secret_keeper},
      {.name = "disk watcher", .needs_layout = false, .start = keep_disk_watcher},
      {.name = "size manager", .start = keep_size_manager, .on_map = {wake_size_manager}},
      {.name = "backup scheduler",
       .start = keep_backup_scheduler,
       .on_settings = {wake_backup_scheduler}},
      {.name = "declarations",
       .enabled_by = role::access,
       .start = keep_applier,
       .on_settings = {wake_applier}},
      {.name = "walk manager", .enabled_by = role::access, .start = keep_walk_manager},
      // The manager stays last, because it watches the actors of all roles before it.
      {.name = "manager",
       .needs_layout = false,
       .start = start_manager,
       .drain = {[](node_state& node) { caf::anon_send(node.manager, v1::BeginDrain{}); }, 1}},
  };
  return all;
}

}  // namespace

std::span<const role_description> role_descriptions() { return all_roles(); }

void add_role(const role_description& one) { all_roles().insert(all_roles().end() - 1, one); }

unsigned node_state::processors() const {
  if (of.options.tuning.processors > 0) return of.options.tuning.processors;
  // A simulation must not depend on the machine that runs it.
  constexpr unsigned simulated_processors = 4;
  return of.options.own_threads ? usable_threads() : simulated_processors;
}

std::shared_ptr<const cluster_io::setup> node_state::client_setup() const {
  return std::make_shared<const cluster_io::setup>(
      cluster_io::setup{.node = of.self.name,
                        .router = router,
                        .coordinator = access.coordinator,
                        .hops = of.hops,
                        .random = of.ports.random,
                        .map = of.map,
                        .suspects = of.suspects,
                        .keys = offered.find<std::shared_ptr<kms::keyring>>("keyring"),
                        .key_service = offered.find<kms::service_actor>("key service"),
                        .send_callback = callback_sender_of(of)});
}

map_source node_state::map_for(std::uint64_t service) const {
  return {router, caches.of(service, cached::cluster_map)};
}

static std::function<std::vector<node_id>()> connected_access_nodes(const node_context& of) {
  return [nodes = of.nodes, peers = of.connected_peers(), self = of.self.name] {
    std::vector all{self};
    const auto connected = peers();
    for (const auto& one : nodes->all())
      if (one.roles.contains(topology::role::access) && connected.contains(one.name))
        all.push_back(one.name);
    return all;
  };
}

void node_state::fill(jobs::manager_options& options,
                      std::optional<std::chrono::milliseconds> metadata_timeout) const {
  auto cluster = std::make_shared<cluster_io::setup>(*client_setup());
  cluster->hops = nullptr;
  if (metadata_timeout) cluster->metadata_timeout = *metadata_timeout;
  options = {.cluster = std::move(cluster),
             .job_states = of.job_states,
             .counts = of.ports.counts,
             .board = of.board,
             .clock = of.ports.clock,
             .workers = connected_access_nodes(of)};
}

}  // namespace dunlin::assembly
