/// CONSOLIDATOR: remembers where this node's clients have written, and rewrites those parts as
/// whole stripes when the file has become idle (F6). What it forgets only stays fragmented.
#pragma once

#include "actors/nfs_gateway/volume.hpp"

#include <chrono>
#include <map>

namespace dunlin::nfs {

class consolidator {
public:
  using time = std::chrono::milliseconds;
  static constexpr std::chrono::seconds idle_time{30};

  /// Consecutive cells of one stripe.
  struct run {
    std::string bucket_id;
    std::uint64_t inode, first, end;
    v1::Placement placement{};
    std::string bucket_name{};
  };

  void note_write(time now, const volume_ptr& in, std::uint64_t inode, std::uint64_t offset,
                  std::uint64_t length);
  /// Returns the next run that is worth rewriting, and forgets it.
  std::optional<run> take(time now);
  bool empty() const { return files_.empty(); }

private:
  struct written_file {
    volume_ptr in;
    time last_write{};
    std::map<std::uint64_t, std::uint32_t> writes_by_cell;
  };

  std::optional<run> take_from(std::uint64_t inode, written_file& file);

  std::map<std::pair<std::uint64_t, std::string>, written_file> files_;  // by inode and bucket
  std::size_t cells_ = 0;
};

}  // namespace dunlin::nfs
