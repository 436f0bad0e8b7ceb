/// NFS GATEWAY: NFSv4 from a call's record to its reply (docs/decisions/0043). It knows neither
/// sockets nor CAF. All requests of one gateway must run on one thread at a time.
#pragma once

#include "actors/nfs_gateway/consolidator.hpp"
#include "actors/nfs_gateway/reporter.hpp"
#include "actors/nfs_gateway/session_table.hpp"
#include "runtime/audit/record.hpp"
#include "runtime/clock.hpp"
#include "runtime/files/batcher.hpp"
#include "runtime/observe/goal_watch.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/rpc/service.hpp"
#include "runtime/tenancy/lookup.hpp"

#include <tuple>

namespace dunlin::nfs {

using cluster_io::cluster_client;
using coro::task;

struct gateway_options {
  node_id node;
  std::uint64_t incarnation = 0;
  std::string cluster;  ///< clients must take all access nodes for one server
  milliseconds lease{90'000};
  std::uint64_t small_bytes = 0;  ///< the partition stores writes up to this size
  std::shared_ptr<const wall_clock> clock;
  std::shared_ptr<random_source> random;
  std::shared_ptr<metrics> counts;
  std::shared_ptr<notices> board{};
  std::string keytab{};  ///< empty: no Kerberos
  std::map<std::string, std::vector<std::uint32_t>> principals{};
  std::shared_ptr<tenants::board> tenants{};  ///< null: nothing is queued or recorded
  std::shared_ptr<goal_watch> goals{};        ///< may be null
  std::shared_ptr<audit::sink> audit_sink{};  ///< may be null
};

struct gss_context;

struct recent_volume {
  volume_ptr is;
  milliseconds until{};
  std::string admitted_peer;
};

struct gateway {
  gateway_options options;
  std::function<milliseconds()> now;
  std::function<coro::async<bool>(milliseconds)> sleep;
  /// Lets the requests run that have arrived meanwhile. Without it nothing is batched.
  std::function<coro::async<bool>()> yield{};
  /// Wraps a step so that any thread can have it run on the gateway's. `options.tenants` needs it.
  std::function<std::function<void()>(std::function<void()>)> from_outside{};

  session_table sessions{};
  std::size_t open_requests = 0;
  files::batcher<files::Command> commands{};
  files::batcher<files::Query> queries{};
  consolidator fragments{};
  /// The near cache has vouched for these a moment ago. They are indexed by name.
  std::map<std::string, recent_volume> volumes{};
  /// Some bucket has a key, so all access nodes understand the handles of signed mounts.
  bool knows_signing = false;
  /// Until then, the gateway assumes that the file cache is in validated mode.
  milliseconds validates_until{};
  /// Bucket ids by account and by the tag that stateids carry.
  std::map<std::string, std::string> buckets_by_tag{};
  /// The writers that wait for each running fold, by bucket, inode and cell.
  std::map<std::tuple<std::string, std::uint64_t, std::uint64_t>,
           std::vector<coro::async<bool>::resume>>
      folds{};
  std::map<std::pair<std::uint32_t, files::Error>, counter*> operation_counts{};
  /// The Kerberos contexts that this node has loaded, by handle.
  std::map<std::string, std::shared_ptr<gss_context>> contexts{};
  milliseconds kerberos_quiet_until{};
  /// What the optimizer has not been told yet, by bucket id.
  std::map<std::string, files::Usage> usage{};
};

struct served {
  rpc::reply reply;  ///< an empty one means that the connection must be closed
  request_summary summary;
};

task<served> serve(gateway& node, cluster_client& cluster, const rpc::call& request);

/// Renews the leases of the sessions that were used since their last renewal, in batches.
task<void> renew_leases(gateway& node, cluster_client& cluster);

/// Adds `gateway::usage` to the sums in the buckets.
task<void> report_usage(gateway& node, cluster_client& cluster);

/// Rewrites a run from `gateway::fragments`, slowly.
task<void> consolidate_run(gateway& node, cluster_client& cluster, consolidator::run run);

/// Returns the operations that the gateway implements, by code.
std::map<std::uint32_t, std::string> operation_names();

/// Returns how many bytes the call wants to read, if it has a usual form. Any other call reserves
/// its memory while it runs.
std::size_t bytes_to_read(std::string_view record);

}  // namespace dunlin::nfs
