/// CHECKPOINT IO: SQLite moves each page from its log to the database with one read and one write.
/// This reads the log ahead and gathers consecutive writes, for the time of one checkpoint.
#pragma once

#include "runtime/disk/disk.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace dunlin {

class sqlite_checkpoint_io {
public:
  explicit sqlite_checkpoint_io(file& database) : database_(database) {}

  /// The frames that a checkpoint reads cannot change while it runs.
  result<std::size_t> read_log(file& log, std::uint64_t offset, std::span<char> target);
  result<void> write(std::uint64_t offset, std::string_view page);
  result<void> flush();

private:
  file& database_;
  std::uint64_t ahead_start_ = 0, read_end_ = 0, gathered_start_ = 0;
  std::string ahead_, gathered_;
};

}  // namespace dunlin
