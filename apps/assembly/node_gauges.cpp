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
          .gauge("dunlin_last_backup_seconds", "When the last whole backup was taken, since 1970.")
          .set(static_cast<double>(at_ms) / 1000);
  }
  counts.replace_gauges("dunlin_partition_leads", "1 where this node's replica leads.", leads);
  counts.replace_gauges("dunlin_partition_lag_entries",
                        "Entries that the leader has committed and this replica has not applied.",
                        lags);
}

void set_disk(metrics& counts, const v1::DiskStatus& from) {
  const metrics::labels which{{"folder", from.folder()}};
  const auto set = [&](const char* name, const char* help, std::uint64_t value) {
    counts.gauge(name, help, which).set(static_cast<double>(value));
  };
  set("dunlin_storage_disk_used_bytes", "What pages take on one of several disks.", from.bytes());
  set("dunlin_storage_disk_room_bytes", "What it still takes.", from.room());
  set("dunlin_storage_disk_size_bytes", "Its size, or the limit that it was given.",
      from.capacity());
  set("dunlin_storage_disk_away", "1 where it cannot be used.", from.state() == "away" ? 1 : 0);
  follow(counts.counter("dunlin_storage_disk_moved_bytes_total",
                        "Of pages that have left it for other disks.", which),
         from.moved_bytes());
}

void set_storage(metrics& counts, const v1::StorageStatus& from) {
  const auto set = [&counts](const char* name, const char* help, std::uint64_t value) {
    counts.gauge(name, help).set(static_cast<double>(value));
  };
  set("dunlin_storage_pages", "Pages that this node stores.", from.pages());
  set("dunlin_storage_used_bytes", "What they take.", from.bytes());
  set("dunlin_storage_free_bytes", "Free in the data folder.", from.free_bytes());
  set("dunlin_storage_full", "1 where no new pages are stored.", from.full() ? 1 : 0);
  set("dunlin_storage_missing_copies", "Copies of pages that are still to come here.",
      from.lacking());
  follow(counts.counter("dunlin_storage_repairs_total", "Pages fetched anew from other nodes."),
         from.repairs_total());
  follow(counts.counter("dunlin_storage_damaged_total", "Damaged pages found."),
         from.damaged_total());
  for (const auto& disk : from.disks())
    set_disk(counts, disk);
}

}  // namespace

void set_node_gauges(metrics& counts, const v1::NodeStatus& from) {
  counts.gauge("dunlin_build_info", "Always 1.", {{"version", std::string(version())}}).set(1);
  counts.gauge("dunlin_node_ready", "1 where requests are taken.")
      .set(from.state() == v1::NodeStatus::READY ? 1 : 0);
  counts.gauge("dunlin_node_warnings", "Warnings that `dunlin status` shows of this node.")
      .set(from.warnings_size());
  counts.gauge("dunlin_node_peers_lost", "Nodes that this one does not reach.")
      .set(static_cast<double>(std::count_if(from.peers().begin(), from.peers().end(),
                                             [](const auto& peer) { return !peer.connected(); })));
  counts.gauge("dunlin_node_folder_free_bytes", "Free space where the node's folder is.")
      .set(static_cast<double>(from.folder_free_bytes()));
  counts.gauge("dunlin_node_folder_size_bytes", "The size of that file system.")
      .set(static_cast<double>(from.folder_size_bytes()));
  set_replicas(counts, from);
  if (from.has_storage()) set_storage(counts, from.storage());
}

}  // namespace dunlin::assembly
