/// Reads usage, which lies in the ledgers and, from earlier releases, in the root partition.
#pragma once

#include "messages/tenants/usage.pb.h"
#include "runtime/client/cluster.hpp"

namespace dunlin::tenants {

v1::Route to_ledger(std::uint32_t ledger);

/// Answers `days` or `space_of` as if one partition had all rows.
coro::task<result<UsageReply>> read_usage(cluster_io::cluster_client& cluster, UsageQuery query);

/// Adds up the pages that several places have returned for the same query of days. The result ends
/// where the first of them ends, because the later rows would be incomplete.
UsageReply merged_days(const std::vector<UsageReply>& pages);

}  // namespace dunlin::tenants
