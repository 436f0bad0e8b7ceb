/// The functions that the list in roles.cpp names, by the file that has them.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

// node_access.cpp
result<void> keep_access(node_state& node);
void follow_access(node_state& node, const settings_change& change);
result<void> listen_for_s3(node_state& node);
result<void> learn_host_names(node_state& node, const map_change& change);

// node_audit.cpp
/// Runs before all roles that record something. It spawns no actor.
result<void> offer_audit_sink(node_state& node);
/// Runs before the access role, whose requests ask the auditor.
result<void> keep_auditor(node_state& node);
/// Lets the auditor store server access logs through the node's gateway.
result<void> connect_auditor(node_state& node);
void close_audit_files(node_state& node);
void follow_audit(node_state& node, const settings_change& change);

// node_balance.cpp
result<void> keep_balance(node_state& node);
result<void> listen_for_clients(node_state& node);
result<void> tell_balance(node_state& node, const map_change& change);

// node_cache.cpp
result<void> start_near_caches(node_state& node);
result<void> tell_caches(node_state& node, const map_change& change);
void tune_caches(node_state& node, const settings_change& change);
result<void> keep_queue(node_state& node);
result<void> tell_queue(node_state& node, const map_change& change);

// node_backups.cpp
result<void> keep_backup_scheduler(node_state& node);
void wake_backup_scheduler(node_state& node, const settings_change& change);

// node_classes.cpp
result<void> keep_store_link(node_state& node);
result<void> keep_class_manager(node_state& node);
result<void> wake_class_manager(node_state& node, const map_change& change);

// node_database.cpp
result<void> keep_database(node_state& node);
void hand_over_leaderships(node_state& node);
result<void> rehost(node_state& node, const map_change& change);

// node_declarations.cpp
/// Runs after the access role, whose gateway makes the changes.
result<void> keep_applier(node_state& node);
void wake_applier(node_state& node, const settings_change& change);

// node_discovery.cpp
result<void> keep_discovery(node_state& node);
result<void> knock(node_state& node);

// node_disk_watch.cpp
/// Shows the node's slow and hanging disks in its status and its metrics.
result<void> keep_disk_watcher(node_state& node);

/// For an option that follows a section of the settings.
template <class Section>
const Section& section_of(const topology::settings& all) {
  return all.sections.get<Section>();
}

// node_events.cpp
void follow_targets(node_state& node, const settings_change& change);
void follow_feeds(node_state& node, const settings_change& change);
/// Runs before the database, the queue and the access role, which use its actors.
result<void> keep_event_roles(node_state& node);
/// Runs after the queue.
result<void> keep_feeds(node_state& node);

// node_files.cpp
/// Returns the function with which the node's cluster clients reach the NFS gateway of any node.
cluster_io::callback_sender callback_sender_of(const node_context& of);
result<void> keep_file_manager(node_state& node);
result<void> keep_nfs_gateway(node_state& node);
/// A balancer places the clients of its `nfs` address. Any other access node serves them itself.
result<void> listen_for_nfs(node_state& node);

// node_folder.cpp
result<void> keep_folder_roles(node_state& node);

// node_keys.cpp
result<void> keep_key_manager(node_state& node);
void follow_kms(node_state& node, const settings_change& change);

// node_layout.cpp
result<void> keep_steward(node_state& node);
void tell_steward(node_state& node, const settings_change& change);
result<void> wake_steward(node_state& node, const map_change& change);
result<void> keep_warden(node_state& node);

// node_log.cpp
result<void> keep_log(node_state& node);
result<void> release_log(node_state& node);

// node_managers.cpp
result<void> keep_scrub_manager(node_state& node);
void follow_scrub_interval(node_state& node, const settings_change& change);
result<void> keep_registrar(node_state& node);
result<void> keep_walk_manager(node_state& node);
result<void> keep_size_manager(node_state& node);
result<void> wake_size_manager(node_state& node, const map_change& change);
result<void> offer_request_watch(node_state& node);
result<void> start_manager(node_state& node);

// node_regions.cpp
result<void> keep_envoy(node_state& node);

// node_replication.cpp
result<void> keep_replicator(node_state& node);

// node_rest.cpp
/// Lets the partitions of a database node rest (docs/decisions/0054). Runs before the replicas.
result<void> keep_heartbeat_merger(node_state& node);
/// Returns the partitions whose news a queue needs, and the nodes that hold them.
queue_partitions partitions_for_queue(const node_context& of);

// node_router.cpp
result<void> start_router(node_state& node);

// node_sealing_manager.cpp
result<void> keep_sealing_manager(node_state& node);

// node_secrets.cpp
result<void> keep_secret_keeper(node_state& node);

// node_storage.cpp
result<void> keep_page_link(node_state& node);
result<void> keep_storage(node_state& node);
/// Lets peers read and write pages, and read snapshots, over the bulk link.
result<void> keep_page_server(node_state& node);

// node_tenants.cpp
/// On an access node it also offers the "tenant board".
result<void> keep_tenant_manager(node_state& node);
result<void> follow_tenants(node_state& node, const map_change& change);
void follow_concurrency(node_state& node, const settings_change& change);
void deliver_usage(node_state& node);
void save_usage(node_state& node);

}  // namespace dunlin::assembly
