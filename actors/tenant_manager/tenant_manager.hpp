/// TENANT MANAGER: one on each node. It carries out orders about tenants. On an access node it also
/// delivers usage, measures space and keeps the time for the board (docs/decisions/0052).
#pragma once

#include "actors/tenant_manager/journal.hpp"
#include "messages/envoy.hpp"
#include "messages/tenants/desk.hpp"
#include "runtime/client/actor_client.hpp"
#include "runtime/jobs/runner.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/topology/topology.hpp"

namespace dunlin::tenants {

struct access_peer {
  peer_actor manager;
  bool is_connected = false, is_spare = false;
};

struct manager_options {
  std::shared_ptr<const cluster_io::setup> cluster;
  std::shared_ptr<board> requests;  ///< null unless it is an access node, as the next
  std::shared_ptr<journal> unsent;
  envoy_actor envoy;  ///< null: the cluster has no gates
  /// Returns all access nodes, including this one.
  std::function<std::map<node_id, access_peer>()> access_nodes;
  /// These return a node that has not been heard to know tenants, or ledgers, or an empty name.
  std::function<node_id()> older_node, node_without_ledgers;
  std::shared_ptr<const wall_clock> clock;
  std::shared_ptr<metrics> counts;
  std::shared_ptr<jobs::registry> job_states;
  topology::tenant_settings settings;
  milliseconds staleness_max{};  ///< of the caches of users and buckets
  bool own_thread = true;        ///< because it may wait for the disk
};

struct running_manager {
  desk_actor desk;
  peer_actor peer;
};
running_manager spawn_manager(caf::actor_system& system, manager_options options);

}  // namespace dunlin::tenants
