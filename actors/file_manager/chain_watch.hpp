/// CHAIN WATCH: ends the transactions whose coordinators have failed, and forgets old decisions
/// (F8).
#pragma once

#include "runtime/files/calls.hpp"
#include "runtime/jobs/progress.hpp"
#include "runtime/observe/metrics.hpp"

#include <map>
#include <set>

namespace dunlin::files {

/// It takes over a transaction that it sees in two rounds, so it compares no clocks.
class chain_watch {
public:
  static constexpr std::chrono::seconds interval{2};

  explicit chain_watch(metrics& counts) : counts_(counts) {}

  /// Looks at the buckets that span partitions. A cluster without cuts and intents is not asked.
  task<void> run_round(cluster_client& cluster, bool has_cuts, jobs::progress& run);
  /// Also makes the watch look at a bucket whose intents have come by a merge or a restore.
  task<void> forget_decisions(cluster_client& cluster, const std::string& bucket_id);

private:
  task<void> look_at(cluster_client& cluster, const v1::BucketRecord& bucket, jobs::progress& run);

  metrics& counts_;
  bool has_seen_all_ = false;
  /// The transactions of the last round, for each bucket that needs another one.
  std::map<std::string, std::set<std::string>> watched_;
};

}  // namespace dunlin::files
