/// What a partition's replica and its leader actor say to each other, inside one node (decision 8).
#pragma once

#include "actors/partition/replica/log_writer.hpp"
#include "actors/partition/replica/state_keeper.hpp"
#include "messages/partition.hpp"

namespace dunlin {

/// Propose this CommandBatch, if the term is still the replica's own.
struct propose_round {
  raft::term_t term = 0;
  std::uint64_t round = 0;
  buffer batch;
  /// Not empty: no other node is known to read it, so refuse it if another may be sent the log.
  std::vector<node_id> only_for{};
};
/// The round was not appended and never will be.
struct round_refused {
  std::uint64_t round = 0;
  ec reason{};
};
/// The round's entry was applied, at the place it was proposed for. No replies: it made no sense.
struct round_applied {
  std::uint64_t round = 0;
  std::vector<v1::CommandReply> replies;
};
/// Somebody else leads now, or nobody.
struct leadership_lost {
  node_id leader;
};
/// Every row of the outbox up to a tick is durable at message queues; so many rows newly so.
struct rows_announced {
  raft::term_t term = 0;
  std::uint64_t through = 0;
  std::size_t rows = 0;
};
/// The node is about to stop, or leads too much: leave the leadership to another.
struct step_aside {
  node_id successor{};  ///< empty: any
};
/// The node's link to this peer has closed.
struct link_lost {
  node_id peer;
};
/// What the node's newest map says of the partition.
struct replica_duty {
  std::uint64_t order = 0;
  std::vector<node_id> ordered;  ///< the voters that are to be; empty: there is no order
  std::vector<node_id> holders;  ///< who has a replica and is not lost
  bool coming = false;           ///< this one is new
  std::vector<node_id> queues;
  std::map<node_id, std::uint32_t> seats{};  ///< of those ordered
};
/// The partition has left this node: the replica ends, and its log and state go.
struct retire {};
/// From the node's rest board.
struct rest_call {
  bool wakes = false;  ///< false: the replica has rested for long, and may free its caches
};
/// To the leader: the other voters' replicas from now on.
struct voters_changed {
  std::map<node_id, partition_actor> peers;
};

/// The replica as the actors of its own node see it.
using partition_replica_actor = partition_actor::extend<
    caf::reacts_to<log_stored>, caf::reacts_to<log_refused>, caf::reacts_to<log_share>,
    caf::reacts_to<propose_round>, caf::reacts_to<rows_announced>,
    caf::reacts_to<state_checkpointed>, caf::reacts_to<state_copied>, caf::reacts_to<state_fetched>,
    caf::reacts_to<state_installed>, caf::reacts_to<state_damaged>,
    // Best effort; nothing to do for one that does not lead.
    caf::reacts_to<step_aside>, caf::reacts_to<replica_duty>, caf::reacts_to<retire>,
    caf::reacts_to<v1::ForceVoters>, caf::reacts_to<rest_call>, caf::reacts_to<link_lost>,
    // INTERNAL: a heartbeat interval has passed.
    caf::reacts_to<caf::tick_atom>>;

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::propose_round)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::round_refused)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::round_applied)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::leadership_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::rows_announced)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::step_aside)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::link_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::replica_duty)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::retire)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::rest_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::voters_changed)
