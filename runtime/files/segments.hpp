/// SEGMENTS: how an access node writes and reads the bytes of files. All throw `unanswered`.
#pragma once

#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// The bytes will be stored in the partition.
NewSegment small_segment(std::string_view bytes);

/// Between these two, the caller writes the bytes with cluster_client::write().
task<NewSegment> begin_segment(cluster_client& cluster, const std::string& bucket_id,
                               std::uint32_t shard, std::uint64_t random);
task<void> finish_segment(cluster_client& cluster, NewSegment& segment);

task<NewSegment> paged_segment(cluster_client& cluster, const std::string& bucket_id,
                               std::uint32_t shard, std::uint64_t random, buffer bytes);

/// Appends a range that lies within the map.
task<void> read_mapped(cluster_client& cluster, const Map& map, std::uint64_t offset,
                       std::uint64_t length, std::string& into);

/// Returns a range that is not empty. It is not copied if it lies within one page.
task<buffer> read_shared(cluster_client& cluster, const Map& map, std::uint64_t offset,
                         std::uint64_t length);

}  // namespace dunlin::files
