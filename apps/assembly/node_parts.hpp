/// NODE PARTS: the roles of a node, each spawned by one function. Internal to apps/assembly.
#pragma once

#include "actors/access_node/access_node.hpp"
#include "actors/admission/admission.hpp"
#include "actors/balancer/balancer.hpp"
#include "actors/cache_update/cache_subscriber.hpp"
#include "actors/coherence/coherence_sampler.hpp"
#include "actors/collector/collector.hpp"
#include "actors/coordinator/at_hand.hpp"
#include "actors/inspector/directory.hpp"
#include "actors/message_queue/message_queue.hpp"
#include "actors/near_cache/near_cache.hpp"
#include "actors/partition/replica/log_writer.hpp"
#include "actors/partition/replica/partition_replica.hpp"
#include "actors/partition/replica/state_keeper.hpp"
#include "actors/storage_node/storage_node.hpp"
#include "apps/assembly/ballast.hpp"
#include "apps/assembly/home.hpp"
#include "apps/assembly/node.hpp"
#include "apps/assembly/node_roster.hpp"
#include "messages/classes/store_link.hpp"
#include "messages/layout.hpp"
#include "messages/release.hpp"
#include "messages/watch/desk.hpp"
#include "runtime/client/suspects.hpp"
#include "runtime/links/links.hpp"
#include "runtime/links/pages/page_link.hpp"
#include "runtime/links/pages/page_server.hpp"
#include "runtime/live.hpp"
#include "runtime/map_board.hpp"
#include "runtime/map_source.hpp"
#include "runtime/observe/notices.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace dunlin::assembly {

class folder_guard;

/// What every part is made from. Lives as long as the node.
struct node_context {
  caf::actor_system& system;
  const topology::cluster& cluster;
  const topology::node& self;
  node_ports ports;
  node_options options;
  std::uint64_t incarnation = 0;
  /// Shared with the functions that actors hold, which may outlive the node by a turn.
  std::shared_ptr<links::node_links> links;
  std::shared_ptr<ballast> room;
  std::shared_ptr<message_loss> loss;
  std::shared_ptr<hop_log> hops;  ///< null: none are kept
  log_life life;                  ///< of database nodes
  std::optional<layout> founded;  ///< that a database node starts by; none: it asks others
  /// What is not as it should be, for the status.
  std::shared_ptr<notices> board = std::make_shared<notices>();
  std::shared_ptr<inspection::directory> actors =
      std::make_shared<inspection::directory>(system.clock());
  std::shared_ptr<node_roster> nodes = std::make_shared<node_roster>(cluster.nodes);
  std::shared_ptr<map_board> map = std::make_shared<map_board>();
  std::shared_ptr<folder_guard> folder;
  std::shared_ptr<connection_table> connections;
  std::shared_ptr<replication::hold_board> holds = std::make_shared<replication::hold_board>();
  std::shared_ptr<jobs::registry> job_states;
  std::shared_ptr<cluster_io::suspect_board> suspects =
      std::make_shared<cluster_io::suspect_board>();
  /// The settings in force. `cluster.options` keeps those with which the node has started, for the
  /// keys that need a restart (runtime/topology/live_keys.hpp).
  std::shared_ptr<live<topology::settings>> settings = make_live(cluster.options);

  /// Only a test gives a node another release than that of the program.
  std::uint32_t release() const { return options.tuning.release.value_or(newest_release); }
  /// Returns a function that reads the actors' clock, which a simulation turns.
  auto steady_time() const {
    return [&clock = system.clock()] {
      return std::chrono::duration_cast<std::chrono::milliseconds>(clock.now().time_since_epoch());
    };
  }
  /// The root partition's id and all others, as far as the node knows them.
  std::vector<partition_id> partition_ids() const;

  std::function<storage_node_actor(const node_id&)> storage_at() const;
  std::function<std::map<node_id, std::uint64_t>()> connected_peers() const;
};

/// The log of a node, shared by its partitions and its queue.
struct log_part {
  std::shared_ptr<wal::log> log;  ///< the writer's, once it runs
  log_writer_actor writer;        ///< null: nobody has anything to write
  queue::opened_spool spool;      ///< of nodes with role queue
};
/// Opens it, on nodes with a role that writes.
result<void> open_log(const node_context& of, log_part& made);

std::string state_file(std::uint32_t seat);  ///< of a replica

/// The replicas that run on a node. Thread safe.
class replica_table {
public:
  struct hosted {
    std::uint32_t seat = 0;
    partition_replica_actor replica;
  };
  std::map<partition_id, hosted> all() const;
  void put(partition_id id, hosted one);
  void erase(partition_id id);

private:
  mutable std::mutex guard_;
  std::map<partition_id, hosted> all_;
};

using leader_listener =
    std::function<void(partition_id, const node_id& leader, std::uint64_t term)>;
/// Partition replicas on the node's log.
struct database_part {
  state_keeper_actor keeper;
  std::shared_ptr<rest::rest_board> rest;  ///< null: its partitions never rest
  std::shared_ptr<row_memory> memory;
  std::shared_ptr<leases::node_leases> lent;
  std::shared_ptr<leases::replica_terms> terms;  ///< on every node
  leader_listener leader_known;
  std::function<void(partition_id, const partition_actor&, const std::string& target)>
      events_waiting;
  std::uint64_t entry_bytes_max = 0;  ///< that the log takes
  std::shared_ptr<replica_table> replicas = std::make_shared<replica_table>();
};

/// Asks the root partition for the cluster's layout until somebody has told it. A node that has
/// none keeps it and calls node_options.start_again; one that has another says so: a file that was
/// edited between the first starts of two nodes founds two layouts.
caf::actor start_asking(const node_context& of, const partition_router_actor& router);

queue::options queue_limits(const node_context& of);

using near_caches = std::map<std::string, near_cache_shell, std::less<>>;  ///< by type

/// Near caches of the node's services, and who hears for all of them where there are queues: one
/// subscription a node costs queues and network a third of one a service, and what it hears is
/// spread here (docs/decisions/0012).
struct cache_part {
  std::map<std::uint64_t, near_caches> services;    ///< by number; shared ones are services::all's
  cache_subscriber_shell subscriber;                ///< null: nobody tells anything
  coherence_sampler_actor sampler;                  ///< null: nobody measures
  watching::desk watches;                           ///< of access nodes that have a subscriber
  std::shared_ptr<cluster_io::lease_board> leases;  ///< null: the node holds none
  lease_check_actor lease_holder;
  /// What the service looks things up in; empty: it has none, and asks.
  const near_caches& of(std::uint64_t service) const;
  /// Its cache of one type; null: it has none.
  near_cache_actor of(std::uint64_t service, std::string_view type) const;
};

/// How the changes of partitions get to the cluster's queues.
announcing_options announcing_of(const node_context& of);

/// Pages and those who serve, repair and collect them.
struct storage_part {
  storage_service service;
  std::vector<collector_actor> collectors;
  page_at_hand at_hand;
  answer_at_hand answers_at_hand;
  carrier_actor carrier;
};

/// Who places connections on this node, or takes them (docs/decisions/0015).
struct balance_part {
  balance_source_actor source;  ///< null: neither role
  admission_shell admission;
  balancer_shell balancer;
  std::shared_ptr<proxy::line_listener> lines;  ///< of the balancer's clients
  /// Other nodes than before: whoever places connections uses them from now on.
  void use(const node_context& of, const std::vector<topology::node>& all) const;
  /// A spare gives its connections to other nodes, and takes none until it is in use again.
  void follow_pool(const node_context& of);
  bool is_spare = false;
};

/// Takes S3 requests and those of management.
struct access_part {
  coordinator_actor coordinator;
  access_node_actor entry;
  std::shared_ptr<request_gate> gate;
};

/// Returns how long replaced pages stay readable.
std::chrono::milliseconds garbage_grace(const node_context& of);

/// Disk kept free: the smaller of 64 MiB and 5 %, so that small test disks work too.
std::uint64_t disk_reserve(disk& storage);

}  // namespace dunlin::assembly
