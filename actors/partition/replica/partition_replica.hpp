/// PARTITION REPLICA: one member of a partition's Raft group on one node (Q1, decisions 7 to 9).
/// Owns the Raft core, the store and the machine on it; applies, answers linearizable reads, and
/// spawns the leader actor of each term that it wins, and where there are message queues the
/// announcer beside it. Ends, with the reason as its exit reason,
/// when its store or the node's log fails: memory and disk may disagree, so the node must stop.
///
/// Changed rows stay in memory, since the log is the durability (docs/decisions/0092). The store is
/// committed when many have changed, after a heartbeat without entries, and at least every 5 s. It
/// is checkpointed every few MiB of applied log, by the state keeper in the background; the log is
/// then cut up to what every voter has on disk, and further where it has grown beyond what is kept
/// for those who lag: they get a snapshot (docs/decisions/0009).
///
/// While it takes a snapshot itself it has no state: it answers as one that does not lead. The same
/// holds from the moment when it finds its state damaged until a snapshot has replaced that state.
#pragma once

#include "actors/partition/announcer/announcer.hpp"
#include "actors/partition/leader/partition_leader.hpp"
#include "actors/partition/machine/partition_machine.hpp"
#include "actors/partition/raft/raft_core.hpp"
#include "actors/partition/replica/replica_messages.hpp"
#include "actors/partition/replica/state_keeper.hpp"
#include "messages/lease_holder.hpp"
#include "messages/replication/holds.hpp"
#include "runtime/following.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/observe/notices.hpp"
#include "runtime/storage/kv_store.hpp"

#include <deque>
#include <functional>

namespace dunlin {

namespace rest {
class rest_board;
}
namespace leases {
class node_leases;
class replica_terms;
}  // namespace leases
struct row_memory;

/// How leaders lend their read leases (docs/decisions/0091).
struct lending_options {
  std::function<lease_holder_actor(const node_id&)> holder_at;  ///< null: they lend none
  metrics* counts = nullptr;                                    ///< outlives the actor
  std::shared_ptr<leases::node_leases> of_node;
  std::shared_ptr<leases::replica_terms> terms;  ///< of the node
};

struct partition_replica_options {
  partition_id id = 0;
  /// Its number in the node's log and at the keeper; none: the partition's.
  std::optional<std::uint32_t> seat;
  std::uint64_t first_hash = 0;  ///< that the partition began with, as the next
  std::uint64_t last_hash = 0;
  node_id self;
  std::vector<node_id> voters;  ///< until state or log names others
  raft::life_t life = 0;        ///< of this node's log
  bool founding = false;        ///< that log began with the cluster

  std::shared_ptr<kv_store> store;  ///< null: it is so damaged that it cannot be opened
  wal::group_state recovered;       ///< of this group, from the node's log
  log_writer_actor writer;
  /// The replica of this partition on another node; null: not to be reached.
  std::function<partition_actor(const node_id&)> peer;
  const wall_clock* clock = nullptr;  ///< outlives the actor, as does random
  random_source* random = nullptr;

  std::chrono::milliseconds heartbeat{100};
  std::chrono::milliseconds election{1000};
  bool read_lease = true;
  lending_options lending;
  std::shared_ptr<rest::rest_board> rest;  ///< of the node; null: the replica never rests
  /// All small bodies are verified once in so long, if there are not too many; 0: never.
  following<std::chrono::milliseconds> scrub_interval;
  std::size_t commit_entries_max = 4096;
  std::shared_ptr<row_memory> memory;      ///< of the node; null: the replica has its own
  std::size_t entry_bytes_max = 1u << 20;  ///< of one log entry; never more than the log takes
  std::size_t inflight_bytes_max = 0;  ///< appends on the way to one follower; 0: the core's own
  std::size_t inflight_messages_max = 0;
  std::uint64_t checkpoint_bytes = 8u << 20;
  /// Null: checkpoints are the replica's own turns, and there are no snapshots.
  state_keeper_actor keeper;
  /// The state was installed at this place in a former life, and the log may not know of it.
  std::optional<raft::position> installed;
  /// Of log kept for voters that lag; more and they need a snapshot.
  std::uint64_t laggard_bytes_max = 32u << 20;
  /// A client that was not heard of for so long is forgotten, and what it asked with it.
  std::chrono::milliseconds client_lifetime{15 * 60'000};
  /// The newest release whose commands it knows; an earlier one is for tests of mixed releases.
  std::uint32_t release = newest_release;
  /// Between two ranges of rows that the replicas compare; 0: the leader's own.
  std::chrono::milliseconds compare_interval{0};
  /// After a copy of the state could not be made.
  std::chrono::milliseconds copy_interval{10'000};
  /// Sees the store that is open from now on, with the rows that are only in memory. Null: there is
  /// none, it is being replaced.
  std::function<void(std::shared_ptr<kv_store>)> store_changed;
  /// Is asked now and then, and for each command once the disk is nearly full. Null: it never is.
  std::function<fullness()> disk_fullness;
  /// What the disk has free before it refuses pages. Small bodies end there too, or they would fill
  /// it until not even a delete is taken. Null: no end.
  std::function<std::uint64_t()> room_for_objects;
  /// How often to look for room. A leader without leaves the leadership after as long, and then
  /// ever more rarely, since the others may have none either.
  std::chrono::milliseconds room_interval{1000};
  std::chrono::milliseconds step_aside_interval_max{60'000};
  /// Told of every leader that this replica learns of, and of its term. Null: nobody wants to know.
  std::function<void(const node_id& leader, std::uint64_t term)> leader_known;
  /// Told whom it has spawned for a term that it has won; the announcer may be null. Null: nobody.
  std::function<void(const leader_status_actor&, const announcer_status_actor&)> took_office;
  /// A leader calls it for new events, and at each heartbeat while some wait. It may be null.
  std::function<void(const partition_actor& replica, const std::string& target)> events_waiting;
  std::shared_ptr<const replication::hold_board> holds;  ///< null: the cluster has no gates
  /// The queues that hear of changes; none by default.
  announcing_options announcing;
  /// Where what people should know of this replica is posted; null: nowhere.
  std::shared_ptr<notices> board;
  /// Is told when the state is found to be damaged, and when that is over. It may be null.
  std::function<void(bool damaged)> damage_changed;
  /// Is told when a leader proves that the log has lost entries. The replica stops afterwards.
  std::function<void(const std::string& evidence)> went_back;
  /// Sees every query that this replica answers as the leader (Q24). Null: nobody counts.
  std::function<void(const v1::PartitionQuery&)> looked_up;
  /// Sees the core after every step and what it wants done; for the simulation's checkers.
  std::function<void(const raft::raft_core&, const raft::ready&)> observer;
};

inline int election_ticks(std::chrono::milliseconds heartbeat, std::chrono::milliseconds election) {
  return std::max(2, static_cast<int>(election / heartbeat));
}

/// For so long after a heartbeat a follower helps no other to lead. The first of the ticks before
/// an election may come at once.
inline raft::lease_time lease_promise(std::chrono::milliseconds heartbeat,
                                      std::chrono::milliseconds election) {
  return (election_ticks(heartbeat, election) - 1) * heartbeat;
}

class replica_turns;  // partition_replica.cpp

struct partition_replica_state {
  std::shared_ptr<replica_turns> turns;
};

partition_replica_actor::behavior_type partition_replica(
    partition_replica_actor::stateful_pointer<partition_replica_state> self,
    partition_replica_options options);

}  // namespace dunlin
