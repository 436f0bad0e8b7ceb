/// STANDBY WAIT: a write to a bucket with a synchronous standby is acknowledged only after this.
#pragma once

#include "runtime/client/cluster.hpp"

namespace dunlin::cluster_io {

/// Returns whether the standby has got, within about ten seconds, what was written to the keys
/// until `through_ms`. Without keys it waits for the rows of a file bucket.
coro::task<bool> await_standby(cluster_client& cluster, std::string bucket_id,
                               std::vector<std::string> keys, std::int64_t through_ms);

std::vector<std::string> keys_written_by(const v1::Command& command);

}  // namespace dunlin::cluster_io
