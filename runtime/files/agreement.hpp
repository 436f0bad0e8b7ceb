/// AGREEMENT: asks whether a bucket may have ACLs and an owner for uploads.
#pragma once

#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// Returns whether all partitions of the bucket have agreed to release 21, which is final. One
/// would not be enough, because a transaction lets any partition judge the rows of another.
task<bool> knows_permissions(cluster_client& cluster, const std::string& bucket_id);

}  // namespace dunlin::files
