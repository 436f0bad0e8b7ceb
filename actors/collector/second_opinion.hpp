/// Asks all replicas of a partition about what its leader has said, for the collectors that remove
/// rows (messages/majority.hpp). The calls throw `jobs::failure` if the router fails.
#pragma once

#include "runtime/jobs/context.hpp"

#include <set>
#include <string>

namespace dunlin::collector {

/// Returns whether a majority of the root partition holds exactly this record.
coro::task<bool> confirm_bucket(jobs::context& work, v1::BucketRecord bucket);

/// Returns the keys among `keys` for which `listed` has a version or an upload that no majority
/// lists too. `listed` is the leaders' answer to `question`.
coro::task<std::set<std::string>> doubted_keys(jobs::context& work, v1::PartitionQuery question,
                                               const v1::QueryReply& listed,
                                               const std::set<std::string>& keys);

}  // namespace dunlin::collector
