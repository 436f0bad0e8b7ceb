/// AGREEMENT: asks whether a bucket may use rows that all its partitions must understand.
#pragma once

#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// Returns whether all partitions of the bucket have agreed to release 21, which is final. One
/// would not be enough, because a transaction lets any partition judge the rows of another.
task<bool> knows_permissions(cluster_client& cluster, const std::string& bucket_id);

/// Returns whether all partitions of the bucket have agreed to the release. It changes nothing.
task<bool> have_all_agreed(cluster_client& cluster, const std::string& bucket_id,
                           std::uint32_t release);

}  // namespace dunlin::files
