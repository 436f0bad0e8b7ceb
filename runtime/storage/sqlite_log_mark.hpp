/// The file `path`-synced says how many frames of SQLite's log are durable. SQLite takes a frame
/// with a wrong checksum for the torn end of the log, and silently drops it and all later ones. The
/// mark tells damage from such an end.
#pragma once

#include "runtime/disk/disk.hpp"
#include "runtime/storage/sqlite_shared.hpp"

#include <string>

namespace dunlin {

/// Records that `log` is durable up to `end`. A full disk only leaves the older mark in place.
result<void> mark_log(disk& storage, const std::string& log_path, file& log,
                      const sqlite_shared::log_end& end);

/// Fails with ec::damaged if SQLite has recovered fewer frames than the mark names.
result<void> check_log_mark(disk& storage, const std::string& path, std::uint32_t recovered);

}  // namespace dunlin
