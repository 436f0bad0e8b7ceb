/// NFS GATEWAY: NFSv4 from a call's record to its reply (docs/decisions/0043). It knows neither
/// sockets nor CAF. All requests of one gateway must run on one thread at a time. A node has
/// several gateways, and any of them can serve any call (docs/decisions/0083).
#pragma once

#include "actors/nfs_gateway/close_tables.hpp"
#include "actors/nfs_gateway/consolidator.hpp"
#include "actors/nfs_gateway/packing_queue.hpp"
#include "actors/nfs_gateway/reporter.hpp"
#include "actors/nfs_gateway/session_table.hpp"
#include "runtime/audit/record.hpp"
#include "runtime/clock.hpp"
#include "runtime/files/batcher.hpp"
#include "runtime/files/lease_pacer.hpp"
#include "runtime/following.hpp"
#include "runtime/observe/bucket_traffic.hpp"
#include "runtime/observe/goal_watch.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/observe/request_watch.hpp"
#include "runtime/rpc/service.hpp"
#include "runtime/tenancy/lookup.hpp"

#include <set>
#include <tuple>

namespace dunlin::unix_users {
class directories;
}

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
  following<bool> grants_delegations = true;
  std::string keytab{};  ///< empty: no Kerberos
  following<std::map<std::string, std::vector<std::uint32_t>>> principals{};
  following<std::vector<std::string>>
      high_ports{};  ///< networks from which every export allows them
  std::shared_ptr<unix_users::directories> users{};  ///< null: users have no names
  std::shared_ptr<tenants::board> tenants{};         ///< null: nothing is queued or recorded
  std::shared_ptr<goal_watch> goals{};               ///< may be null
  std::shared_ptr<request_watch> requests{};         ///< may be null
  std::shared_ptr<bucket_traffic> traffic{};         ///< may be null
  std::shared_ptr<audit::sink> audit_sink{};         ///< may be null
  /// Calls wait while this is false, because the node may lack the cluster's rules of access and
  /// audit. Null: they never do.
  std::function<bool()> has_settings{};
};

struct gss_context;

struct recent_volume {
  volume_ptr is;
  milliseconds until{};
  std::string admitted_peer;
  bool is_being_renewed = false;
};

/// What all gateways of a node share. Thread safe.
struct gateway_commons {
  session_table sessions;
  /// It may be locked under the lock of a session.
  synchronized<delayed_closes> closes;
  std::atomic<std::size_t> unsent_closes = 0;  ///< the size of `closes`
  std::atomic<bool> is_draining = false;       ///< each further CLOSE waits for its partition
  synchronized<consolidator> fragments;
  /// The near cache has vouched for these a moment ago. They are indexed by name.
  synchronized<std::map<std::string, recent_volume>> volumes;
  /// The mode of the file cache, as its last answer has shown it. The first read finds it out.
  std::atomic<bool> cache_is_bounded = true;
  files::lease_pacer pacer;
  /// Bucket ids by account and by the tag that stateids carry.
  synchronized<std::map<std::string, std::string>> buckets_by_tag;
  synchronized<packing_queue> crowded_cells;
  /// The Kerberos contexts that this node has loaded, by handle.
  synchronized<std::map<std::string, std::shared_ptr<gss_context>>> contexts;
  std::atomic<milliseconds> kerberos_quiet_until{};
  /// What the optimizer has not been told yet, by bucket id.
  synchronized<std::map<std::string, files::Usage>> usage;
};

struct gateway {
  gateway_options options;
  std::function<milliseconds()> now;
  std::function<coro::async<bool>(milliseconds)> sleep;
  /// Lets the requests run that have arrived meanwhile. Without it nothing is batched.
  std::function<coro::async<bool>()> yield{};
  /// Wraps a step so that any thread can have it run on the gateway's.
  std::function<std::function<void()>(std::function<void()>)> from_outside = std::identity();
  std::shared_ptr<gateway_commons> shared = std::make_shared<gateway_commons>();
  /// Runs send_callbacks() beside the requests.
  std::function<void(const session_table::entry&)> start_callbacks = [](const auto&) {};
  /// Has send_close() run for each delayed close when it is due. Without it no close is delayed.
  std::function<void()> start_closing{};

  std::size_t open_requests = 0;
  files::batcher<files::Command> commands{};
  files::batcher<files::Query> queries{};
  std::map<std::pair<std::uint32_t, files::Error>, counter*> operation_counts{};
};

struct served {
  rpc::reply reply;  ///< an empty one means that the connection must be closed
  request_summary summary;
};

task<served> serve(gateway& node, cluster_client& cluster, const rpc::call& request);

/// Renews the leases of the sessions that were used since their last renewal, in batches. It also
/// reports those that have run out.
task<void> renew_leases(gateway& node, cluster_client& cluster);

/// Queues a callback from any node for a session of its client, or drops it.
void take_callback(gateway& node, const files::Callback& callback);
/// Sends what waits on the session's back channel, unless another gateway is doing that.
task<void> send_callbacks(gateway& node, cluster_client& cluster, session_table::entry session);

/// Sends a close from `delayed_closes::take_due()` until its partition answers, for up to an hour.
task<void> send_close(gateway& node, cluster_client& cluster, delayed_close close);

/// Adds `gateway_commons::usage` to the sums in the buckets.
task<void> report_usage(gateway& node, cluster_client& cluster);

/// Packs or folds a cell that was taken from `gateway_commons::crowded_cells`.
task<void> pack_in_background(gateway& node, cluster_client& cluster, packing_queue::job cell);

/// Rewrites a run from `gateway_commons::fragments`, slowly.
task<void> consolidate_run(gateway& node, cluster_client& cluster, consolidator::run run);

/// Returns the operations that the gateway implements, by code.
std::map<std::uint32_t, std::string> operation_names();

/// Returns how many bytes the call wants to read, if it has a usual form. Any other call reserves
/// its memory while it runs.
std::size_t bytes_to_read(std::string_view record);

}  // namespace dunlin::nfs
