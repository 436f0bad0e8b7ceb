/// SIZE MANAGER: one on each node. It reports the sizes of buckets. One access node also exports
/// them as metrics, and informs the partitions of split buckets that have a quota.
#pragma once

#include "messages/sizes/manager.hpp"
#include "runtime/client/actor_client.hpp"
#include "runtime/jobs/runner.hpp"
#include "runtime/observe/metrics.hpp"

namespace dunlin::sizes {

struct manager_options {
  std::shared_ptr<const cluster_io::setup> cluster;
  /// Returns the access nodes that are connected, including this one.
  std::function<std::vector<node_id>()> workers;
  std::shared_ptr<jobs::registry> job_states;
  std::shared_ptr<metrics> counts;
  bool runs_jobs = false;
};

/// Tells the manager that the cluster map has changed.
void announce_map(const manager_actor& to);

manager_actor spawn_size_manager(caf::actor_system& system, manager_options options);

}  // namespace dunlin::sizes
