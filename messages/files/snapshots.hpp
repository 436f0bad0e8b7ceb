/// SNAPSHOTS: the names and limits that partitions and access nodes share (docs/snapshots.md).
#pragma once

#include "messages/files/protocol.hpp"

namespace dunlin::files {

/// Each directory has the snapshots under this name, unless it has a real entry of that name.
inline constexpr std::string_view snapshot_directory = ".snapshot";

/// A rewind takes such a snapshot, and its tenant may delete it, whatever the tenant's limits are.
inline constexpr std::string_view undo_snapshot_prefix = "before-rewind-";

inline constexpr std::uint32_t snapshots_max = 256, snapshot_schedules_max = 8;
inline constexpr std::size_t snapshot_name_bytes_max = 64;

inline bool is_snapshot_name(std::string_view name) {
  const auto is_alphanumeric = [](char one) {
    return (one >= '0' && one <= '9') || (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z');
  };
  return !name.empty() && name.size() <= snapshot_name_bytes_max && is_alphanumeric(name[0]) &&
         std::ranges::all_of(name, [&](char one) {
           return is_alphanumeric(one) || one == '.' || one == '_' || one == '-';
         });
}

/// Returns what precedes the paths of a snapshot's files in S3 keys.
inline std::string path_of_snapshot(const std::string& name) {
  return std::string(snapshot_directory) + '/' + name + '/';
}

/// Returns null if there is none.
inline const Snapshot* find_snapshot(const SnapshotList& in, std::string_view name) {
  const auto found = std::ranges::find(in.all(), name, &Snapshot::name);
  return found == in.all().end() ? nullptr : &*found;
}

}  // namespace dunlin::files
