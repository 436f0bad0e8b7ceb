#include "apps/testkit/faults/metadata_rot.hpp"

#include "messages/cluster_map.hpp"
#include "runtime/disk/path.hpp"
#include "runtime/storage/sqlite_stamp.hpp"
#include "runtime/storage/sqlite_store.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

/// Reads a copy of the disk, so that no fault that is set for the node hits this look.
static bool requires_checksums(const simulation::sim_disk& of, const std::string& path) {
  const auto copy = of.copy(0);
  const auto opened = copy->open(path, disk::mode::read);
  return opened && sqlite_number((*opened)->pread(60, 4).value(), 0) == sqlite_checked_version;
}

static bool has_right_checksums(kv_store& state) try {
  const auto files = state.background();
  files->checkpoint();
  for (std::optional<std::uint64_t> at = 0; at;)
    at = files->verify(*at, 1U << 20U);
  return true;
} catch (const store_error&) {
  return false;
}

std::string metadata_file(virtual_cluster& cluster, const node_id& name, partition_id partition) {
  for (const auto& one : maps::all_partitions(cluster.layout()))
    if (one.id() == partition && maps::has(maps::holders(one), name))
      return fmt::format("partitions/{}/state.sqlite", maps::seat_of(one, name));
  return {};
}

std::string flip_metadata_bits(virtual_cluster& cluster, const node_id& name,
                               partition_id partition, std::mt19937_64& random) {
  const auto database = metadata_file(cluster, name, partition);
  auto& disk = cluster.disk(name);
  if (database.empty() || !requires_checksums(disk, database)) return {};
  auto sizes = disk.durable_files(folder_of(database));
  std::string places;
  for (auto left = 1 + random() % 3; left > 0; --left) {
    const auto path = random() % 3 == 0 ? database + "-wal" : database;
    if (sizes[path] == 0) continue;
    const auto offset = random() % sizes[path];
    disk.flip_bit(path, offset, static_cast<int>(random() % 8));
    places += fmt::format("{}{} at {}", places.empty() ? "" : ", ", path, offset);
  }
  return places;
}

bool is_metadata_sound(virtual_cluster& cluster, partition_id partition) {
  return std::ranges::all_of(cluster.partition_nodes(partition), [&](const node_id& name) {
    const auto state = cluster.disk_may_fail(name) ? nullptr : cluster.state(name, partition);
    return state && has_right_checksums(*state);
  });
}

std::vector<std::string> await_sound_metadata(virtual_cluster& cluster,
                                              std::chrono::seconds limit) {
  std::vector<std::string> late;
  const auto end = cluster.time().now() + limit;
  for (const auto id : cluster.partitions())
    while (!is_metadata_sound(cluster, id)) {
      if (cluster.time().now() >= end) {
        late.push_back(fmt::format("a replica of partition {} is still damaged after {} s", id,
                                   limit.count()));
        break;
      }
      cluster.time().run_for(std::chrono::seconds(1));
    }
  return late;
}

}  // namespace dunlin::testkit
