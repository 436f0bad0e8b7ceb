/// SEGMENTS: how an access node writes and reads the bytes of files. All throw `unanswered`.
#pragma once

#include "runtime/files/keyring.hpp"

namespace dunlin::files {

/// The bytes will be stored in the partition.
NewSegment small_segment(std::string_view bytes, segment_key key = {});

/// Writes the pages of one segment, and encrypts them if the key is not empty.
class segment_writer {
public:
  segment_writer(cluster_client& cluster, segment_key key)
      : cluster_(cluster), key_(std::move(key)) {}

  task<void> begin(const std::string& bucket_id, std::uint32_t shard, std::uint64_t random);
  task<void> write(std::string bytes);
  /// Copies the bytes only to encrypt them.
  task<void> write_shared(buffer bytes);
  task<NewSegment> finish();
  bool encrypts() const { return static_cast<bool>(key_); }

private:
  cluster_client& cluster_;
  segment_key key_;
  NewSegment segment_;
};

task<NewSegment> paged_segment(keyring& keys, std::uint32_t shard, std::uint64_t random,
                               std::string bytes);

/// Appends a range that lies within the map. It fetches each segment once, side by side.
task<void> read_mapped(keyring& keys, const Map& map, std::uint64_t offset, std::uint64_t length,
                       std::string& into);

/// Returns the bytes of all pieces one after another, also those that later pieces cover.
task<std::string> read_pieces(keyring& keys, const Map& map);

/// Returns a range that is not empty. Plain text within one page is not copied.
task<buffer> read_shared(keyring& keys, const Map& map, std::uint64_t offset, std::uint64_t length);

}  // namespace dunlin::files
