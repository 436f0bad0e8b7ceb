/// NODE INSPECTION: gives a node's actors their names. Internal to apps/assembly.
#pragma once

#include "apps/assembly/node_parts.hpp"
#include "messages/inspector.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace dunlin::assembly {

/// What a node watches and ends, by what it calls them.
using kept_actors = std::vector<std::pair<std::string, caf::actor>>;

/// Null where the node has not the role.
struct inspected_roles {
  node_manager_actor manager;
  cache_control_actor caches_control;
  partition_router_actor router;
  const database_part& database;
  message_queue_shell queue;
  const cache_part& caches;
  storage_node_actor storage;
  const balance_part& balance;
  const kept_actors& kept;
  /// The node drains because it is to end: the end of a lease must not undo that.
  std::shared_ptr<const std::atomic<bool>> leaving;
  discovery_actor discovery;
};

inspector_actor start_inspector(const node_context& of, const inspected_roles& roles);

/// Those whom a replica has spawned for its term.
void name_office(inspection::directory& in, partition_id partition,
                 const leader_status_actor& leader, const announcer_status_actor& announcer);

/// To whoever watches the connection that it came on.
void show_request(inspection::directory& to, const connection_table& open, const leg_table* legs,
                  const http::request& what);

void name_replica(inspection::directory& in, partition_id partition,
                  const partition_actor& replica);

}  // namespace dunlin::assembly
