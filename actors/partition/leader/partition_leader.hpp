/// PARTITION LEADER: spawned by the replica that wins a term and tagged with it (decision 8). Owns
/// the requests that wait; gathers them into rounds and answers them when their round is applied.
/// Ends when the term does. Every answer is one of: the command's reply; not_leader, overloaded,
/// disk_full, unavailable, invalid_argument, unsupported (it was not run and will not be by this
/// request); or timed_out (it may have run: ask again under the same stamp).
///
/// Beside that it looks after its group (leader_duties.cpp): the partition takes the commands of a
/// later release when every voter knows them, the log says the time that most clocks show, and
/// replicas that hold other rows than most are found and put right.
#pragma once

#include "actors/partition/leader/group_clock.hpp"
#include "actors/partition/leader/leader_desk.hpp"
#include "actors/partition/leader/state_comparison.hpp"
#include "actors/partition/leader/steady_watch.hpp"
#include "actors/partition/replica/replica_messages.hpp"
#include "messages/inspector.hpp"
#include "runtime/clock.hpp"
#include "runtime/observe/notices.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

namespace dunlin {

using partition_leader_actor = caf::typed_actor<
    caf::replies_to<v1::PartitionCommand>::with<v1::CommandReply>, caf::reacts_to<round_refused>,
    caf::reacts_to<round_applied>, caf::reacts_to<leadership_lost>, caf::reacts_to<rows_announced>,
    caf::reacts_to<voters_changed>, caf::replies_to<v1::GetLeaderStatus>::with<v1::LeaderStatus>,
    // INTERNAL: what has arrived makes a round.
    caf::reacts_to<caf::flush_atom>,
    // INTERNAL: look for requests that waited too long, and for clients to expire.
    caf::reacts_to<caf::tick_atom>>;

struct leader_options {
  partition_id partition = 0;
  raft::term_t term = 0;
  partition_replica_actor replica;
  const wall_clock* clock = nullptr;  ///< outlives the actor
  steady_watch own_clock;             ///< as the replica has watched it since its start
  desk_limits limits;
  std::chrono::milliseconds answer_timeout{10'000};
  std::chrono::milliseconds look_interval{1000};
  /// Announced rows of the outbox go with the next command, or after so long without one.
  std::chrono::milliseconds trim_interval{3000};
  /// A client that no command came from for so long is forgotten (decision 14). A new leader waits
  /// as long before it expires the first one (decision 15).
  std::chrono::milliseconds client_lifetime{15 * 60'000};

  node_id self;
  std::map<node_id, partition_actor> peers;      ///< the other voters' replicas
  std::shared_ptr<notices> board;                ///< null: nowhere
  std::chrono::milliseconds ask_interval{5000};  ///< what the group's replicas know and show
  comparison_limits comparing;
  /// While the partition is idle, only one look in so many does anything. Null: every look does.
  std::function<int()> stretch;
};

/// What the leader knows of its group.
struct leader_group {
  group_clock clock;
  std::int64_t newest_ms = 0;              ///< that the log says, as far as is known
  bool log_applied = false;                ///< all of it, when it said so
  steady_watch stamps;                     ///< the times of this term's entries
  v1::ClockJump jump;                      ///< that the log says; `by_ms` is 0 if there is none
  std::map<node_id, std::uint32_t> knows;  ///< releases, of those who have answered
  std::uint32_t agreed = 0;                ///< release that the partition takes
  std::uint32_t raising = 0;               ///< to which it has been proposed to go; 0: none
  std::size_t unanswered = 0;              ///< of the first questions; nothing is proposed
  leader_desk::time ask_next{};
  leader_desk::time raise_next{};  ///< a raise may be refused for long: rows are compared meanwhile
  state_comparison comparing;
  bool proposed = false;   ///< a command of its own, not yet applied
  bool restoring = false;  ///< nothing else is proposed meanwhile
  std::set<std::string> posted;
};

struct partition_leader_state {
  struct request {
    caf::typed_response_promise<v1::CommandReply> promise;  ///< not pending: our own command
    std::string batch;  ///< an encoded CommandBatch with only this command
  };
  leader_options options;
  leader_desk desk;
  std::map<leader_desk::request_id, request> requests;
  leader_desk::request_id last_request = 0;
  bool flush_sent = false;
  leader_desk::time expire_next{};
  std::uint64_t announced_through = 0;  ///< goes along with every batch
  std::uint64_t announced_told = 0;     ///< by the newest batch
  leader_desk::time trim_next{};
  int looks_skipped = 0;
  leader_group group;
};

partition_leader_actor::behavior_type partition_leader(
    partition_leader_actor::stateful_pointer<partition_leader_state> self, leader_options options);

}  // namespace dunlin
