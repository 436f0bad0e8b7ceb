/// SORTING: decides when the directories of a bucket may take their names from the leaves, and has
/// them do it (docs/decisions/0093).
#pragma once

#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// Returns whether all partitions of the bucket have agreed to release 22, and so has its standby
/// if it has one. Only the shipper knows the standby's release.
task<bool> may_sort_names(cluster_client& cluster, const std::string& bucket_id,
                          std::uint32_t standby_release = 0);

/// Takes a bounded number of steps in each directory whose leaves still have names.
task<void> sort_directories(cluster_client& cluster, const std::string& bucket_id,
                            std::uint32_t standby_release = 0);

}  // namespace dunlin::files
