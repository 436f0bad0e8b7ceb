/// REST BOARD: the resting replicas of one node (docs/decisions/0054). It writes one heartbeat to
/// each peer for the leaders among them, and keeps the election timers and lease promises of the
/// followers. Thread safe: a replica leaves the board in its own turn, so nothing is promised in
/// its name after it has woken.
#pragma once

#include "actors/partition/raft/raft_types.hpp"

#include <boost/container/flat_map.hpp>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace dunlin::rest {

/// Why the board calls a replica.
enum class reason : std::uint8_t {
  wake,     ///< it must leave the board
  is_idle,  ///< it has rested for a while, and may free its caches
};

struct sleeper {
  raft::term_t term = 0;
  node_id leader;                  ///< empty: this replica leads
  std::vector<node_id> followers;  ///< of a leader
  std::uint64_t tick = 0;          ///< of the partition's newest change
  /// Is odd while the replica is in a turn. A leader that is stuck in one gets no heartbeats.
  std::shared_ptr<const std::atomic<std::uint32_t>> turns;
  /// Is called under the board's lock, so it must only send a message.
  std::function<void(reason)> call;
};

struct heartbeat {
  raft::lease_time lease_from{};
  std::vector<std::pair<partition_id, raft::term_t>> partitions;
  bool needs_no_promise = false;  ///< the sender uses no leases, so its followers may vote at once
};

struct heartbeat_reply {
  raft::lease_time lease_from{};
  raft::lease_time promise{};
  std::vector<partition_id> refused;
};

struct board_options {
  int election_ticks = 5;
  raft::lease_time promise{};               ///< as in raft::options
  std::function<raft::lease_time()> clock;  ///< likewise, but never null
};

class rest_board {
public:
  /// A replica is idle after so many election timeouts of rest.
  static constexpr int idle_after_elections = 10;
  /// So many idle leaders of a node do their periodic duties at the usual pace.
  static constexpr std::size_t unhurried_leaders_max = 16;

  explicit rest_board(board_options options) : options_{std::move(options)} {}

  // ---- for replicas ----

  void enter(partition_id partition, sleeper one);
  raft::rest_account account(partition_id partition) const;
  raft::rest_account leave(partition_id partition);
  /// Returns by which factor the partition's leader stretches the intervals of its duties.
  int stretch(partition_id partition) const;

  // ---- for the heartbeat merger ----

  /// A heartbeat interval has passed. Returns what to send to each peer.
  std::map<node_id, heartbeat> tick();
  heartbeat_reply on_heartbeat(const node_id& from, const heartbeat& said);
  void on_reply(const node_id& from, heartbeat_reply said);
  void wake_all();
  /// Returns the tick of each partition that rests under this node and holds a lease now.
  std::vector<std::pair<partition_id, std::uint64_t>> leased() const;

  struct confirmation {
    std::vector<std::pair<partition_id, std::uint64_t>> ticks;
    bool is_complete = true;  ///< no later reply can add a partition that rested at that time
  };
  /// Returns the tick of each partition that rests under this node, and for which a majority has
  /// answered a heartbeat that left after `asked`. The clock only orders the two, so it may stop.
  confirmation confirmed_after(raft::lease_time asked) const;
  raft::lease_time now() const { return options_.clock(); }

  struct totals {
    std::size_t leaders = 0, followers = 0;
  };
  totals count() const;

private:
  struct follower_state {
    node_id name;
    raft::lease_time lease_until{};
    raft::lease_time answered{};  ///< when the newest heartbeat left that it has answered
    int silent_ticks = 0;
  };
  struct entry {
    sleeper replica;
    std::vector<follower_state> followers;
    raft::lease_time listed_after{};  ///< every heartbeat that left later has named the partition
    raft::lease_time promised_until{};
    std::uint32_t turns_seen = 0;
    int ticks = 0;
    int silent_ticks = 0;
    bool called = false;

    bool leads() const { return replica.leader.empty(); }
    template <class Holds>
    bool has_majority(Holds holds) const {
      const auto others = static_cast<std::size_t>(std::ranges::count_if(followers, holds));
      return leads() && 1 + others > (1 + followers.size()) / 2;
    }
  };

  static void wake(entry& one);
  void tick_leader(partition_id partition, entry& one, raft::lease_time now,
                   std::map<node_id, heartbeat>& out) const;
  raft::rest_account account_of(const entry& one) const;
  int idle_ticks() const { return idle_after_elections * options_.election_ticks; }

  const board_options options_;
  mutable std::mutex guard_;
  boost::container::flat_map<partition_id, entry> entries_;  // Each heartbeat walks all of them.
  std::size_t leaders_ = 0;
};

}  // namespace dunlin::rest
