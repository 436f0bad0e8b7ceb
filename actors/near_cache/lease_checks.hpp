/// LEASE CHECKS: confirms leases that do not hold by a clock (docs/decisions/0091). A lease is
/// current if its leader has reported all recalls, and a majority of the voters was still in the
/// leader's term, both in replies to requests that left after the check arrived.
///
/// Each peer has at most one request in flight, which serves all partitions. It knows no clock and
/// no actor. The owner calls take_requests() and take_results() after each input.
#pragma once

#include "runtime/client/lease_board.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace dunlin {

class lease_checks {
public:
  using check_id = std::uint64_t;
  using leases = std::vector<std::shared_ptr<const read_lease>>;
  using requests = std::map<node_id, v1::ConfirmLeases>;
  struct outcome {
    check_id check = 0;
    bool is_current = false;
  };

  /// After so many ticks without a reply, another voter is asked instead of a peer.
  static constexpr int slow_ticks = 2;
  /// After so many, checks that need the peer fail at once until it replies.
  static constexpr int overdue_ticks = 10;

  explicit lease_checks(std::shared_ptr<cluster_io::lease_board> board)
      : board_{std::move(board)} {}

  check_id add(leases all);
  void on_reply(const v1::LeasesConfirmed& reply);
  void on_tick();
  bool needs_ticks() const;

  /// The owner answers a request to its own node at once.
  requests take_requests();
  std::vector<outcome> take_results() { return std::exchange(results_, {}); }

private:
  using request_number = std::uint64_t;
  struct open_check {
    leases all;
    std::size_t partitions_left = 0;
  };
  struct waiter {
    check_id check = 0;
    request_number after = 0;  ///< the newest request that had left when it arrived
  };
  struct vote {
    request_number number = 0;
    std::uint64_t term = 0, life = 0;
  };
  struct group {
    std::deque<waiter> waiting;
    std::map<node_id, vote> votes;
    // These are from the leader's newest reply. Before the first, there are no voters.
    node_id leader;
    std::uint64_t term = 0;
    v1::RaftConfiguration voters;
  };
  struct peer {
    request_number in_flight = 0;
    int ticks = 0;  ///< since its oldest request without a reply
  };

  void take_vote(const v1::LeasesConfirmed& reply, const v1::LeasesConfirmed::Partition& part);
  static bool is_confirmed(const group& of, request_number after);
  std::optional<std::set<node_id>> choose_peers(const group& of, const node_id& leader);
  bool ask_for(partition_id partition, const group& of, requests& out);
  void conclude(check_id id, bool is_confirmed);
  void fail(partition_id partition);

  std::shared_ptr<cluster_io::lease_board> board_;
  std::map<check_id, open_check> checks_;
  std::map<partition_id, group> groups_;
  std::set<partition_id> awaited_;  // the groups in which checks wait
  std::map<node_id, peer> peers_;
  std::vector<outcome> results_;
  check_id last_check_ = 0;
  request_number last_request_ = 0;
};

}  // namespace dunlin
