#include "apps/assembly/node_gauges.hpp"

#include "runtime/observe/version.hpp"

#include <algorithm>

namespace dunlin::assembly {

namespace {

/// Counted elsewhere, since the node's start: brings the counter to the same.
void follow(counter& shown, std::uint64_t total) {
  shown.add(std::max(0.0, static_cast<double>(total) - shown.value()));
}

/// The series of a replica end with it, or alerts would take its partition for leaderless.
void set_replicas(metrics& counts, const v1::NodeStatus& from) {
  std::map<metrics::labels, double> leads, lags;
  for (const auto& one : from.replicas()) {
    const metrics::labels which{{"partition", std::to_string(one.partition())}};
    leads[which] = one.role() == "leader" ? 1 : 0;
    lags[which] =
        static_cast<double>(one.known_commit() - std::min(one.applied(), one.known_commit()));
    if (const auto at_ms = one.facts().last_backup_ms())
      counts
          .gauge("dunlin_last_backup_seconds", "Unix time of the last backup of the whole cluster.")
          .set(static_cast<double>(at_ms) / 1000);
  }
  counts.replace_gauges("dunlin_partition_leads", "1 if this node's replica leads the partition.",
                        leads);
  counts.replace_gauges("dunlin_partition_lag_entries",
                        "Entries that the leader has committed and this replica has not applied.",
                        lags);
}

void set_disk(metrics& counts, const v1::DiskStatus& from) {
  const metrics::labels which{{"folder", from.folder()}};
  const auto set = [&](const char* name, const char* help, std::uint64_t value) {
    counts.gauge(name, help, which).set(static_cast<double>(value));
  };
  set("dunlin_storage_disk_used_bytes", "Bytes of pages on this disk.", from.bytes());
  set("dunlin_storage_disk_room_bytes", "Bytes of pages that this disk can still take.",
      from.room());
  set("dunlin_storage_disk_size_bytes", "Size of this disk, or its configured limit.",
      from.capacity());
  set("dunlin_storage_disk_away", "1 if this disk cannot be used.", from.state() == "away" ? 1 : 0);
  follow(counts.counter("dunlin_storage_disk_moved_bytes_total",
                        "Bytes of pages that have moved from this disk to others.", which),
         from.moved_bytes());
}

void set_storage(metrics& counts, const v1::StorageStatus& from) {
  const auto set = [&counts](const char* name, const char* help, std::uint64_t value) {
    counts.gauge(name, help).set(static_cast<double>(value));
  };
  set("dunlin_storage_pages", "Pages that this node stores.", from.pages());
  set("dunlin_storage_used_bytes", "Bytes of the pages that this node stores.", from.bytes());
  set("dunlin_storage_free_bytes", "Free bytes in the data folder.", from.free_bytes());
  set("dunlin_storage_full", "1 if the node is too full to store new pages.", from.full() ? 1 : 0);
  set("dunlin_storage_missing_copies", "Copies of pages that this node must still fetch.",
      from.lacking() - std::min(from.lacking(), from.unrepairable()));
  follow(counts.counter("dunlin_storage_repairs_total",
                        "Pages that this node has repaired from other nodes."),
         from.repairs_total());
  follow(counts.counter("dunlin_storage_damaged_total", "Damaged pages found."),
         from.damaged_total());
  for (const auto& disk : from.disks())
    set_disk(counts, disk);
}

}  // namespace

void set_node_gauges(metrics& counts, const v1::NodeStatus& from) {
  counts.gauge("dunlin_build_info", "Always 1.", {{"version", std::string(version())}}).set(1);
  counts.gauge("dunlin_node_ready", "1 if the node is ready for requests.")
      .set(from.state() == v1::NodeStatus::READY ? 1 : 0);
  counts.gauge("dunlin_node_warnings", "Warnings that `dunlin status` shows for this node.")
      .set(from.warnings_size());
  counts.gauge("dunlin_node_peers_lost", "Nodes that this one does not reach.")
      .set(static_cast<double>(std::count_if(from.peers().begin(), from.peers().end(),
                                             [](const auto& peer) { return !peer.connected(); })));
  counts
      .gauge("dunlin_node_folder_free_bytes", "Free bytes in the file system of the node's folder.")
      .set(static_cast<double>(from.folder_free_bytes()));
  counts.gauge("dunlin_node_folder_size_bytes", "Size of the file system of the node's folder.")
      .set(static_cast<double>(from.folder_size_bytes()));
  set_replicas(counts, from);
  if (from.has_storage()) set_storage(counts, from.storage());
}

}  // namespace dunlin::assembly
