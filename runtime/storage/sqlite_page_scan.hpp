/// Reads the pages of a database and of its log from the files, without SQLite and its cache. While
/// a scan exists, no checkpoint writes the database, and the log does not start over. Every call
/// throws store_error.
#pragma once

#include "runtime/disk/disk.hpp"
#include "runtime/storage/sqlite_shared.hpp"

#include <memory>
#include <optional>
#include <set>
#include <string>

namespace dunlin {

class sqlite_page_scan {
public:
  /// `frozen` is what sqlite_shared::freeze() has returned.
  sqlite_page_scan(disk& storage, const std::string& path, sqlite_shared::log_end frozen);

  /// As store_background::verify().
  std::optional<std::uint64_t> verify(std::uint64_t from, std::uint64_t bytes_max);

  /// Whether the log holds a page that a release without checksums has written.
  bool has_unstamped_frame();
  /// Gives every page of the database file the stamp of its present contents, durably.
  void stamp_database();

private:
  std::uint64_t frame_offset(std::uint64_t frame) const;
  bool is_in_use(std::uint64_t page) const;
  bool is_superseded(std::uint32_t page);
  void verify_pages(std::uint64_t first, std::uint64_t count);
  void verify_frames(std::uint64_t first, std::uint64_t count);

  sqlite_shared::log_end end_;
  std::unique_ptr<file> database_, log_;  // The log is null if it has no frames.
  std::size_t page_bytes_ = 0;
  std::uint64_t pages_ = 0;
  std::optional<std::set<std::uint32_t>> superseded_;
};

/// A power failure may keep a frame without its stamp, which SQLite's own checksum does not cover.
/// This gives a stamp to each such frame whose checksum is right. Nobody writes the log meanwhile.
void stamp_torn_frames(disk& storage, const std::string& path);

}  // namespace dunlin
