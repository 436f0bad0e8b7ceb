/// ADMISSION CORE: what an access node knows of its load and its peers, which connections it takes
/// and which it gives away (B2 to B4, B8 to B10, B14; docs/decisions/0015). The actor runs it on
/// real connections, the fleet model and what-if on modelled ones. Knows no clock and no socket.
#pragma once

#include "actors/admission/demand_book.hpp"
#include "actors/admission/peer_table.hpp"
#include "actors/admission/rebalancer.hpp"
#include "runtime/balance/acceptance.hpp"
#include "runtime/balance/declared_meter.hpp"
#include "runtime/balance/load_meter.hpp"
#include "runtime/balance/threshold_tuner.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace dunlin {

class admission_core {
public:
  using time = std::chrono::milliseconds;  ///< since any fixed moment
  /// Of all open connections; `declared` is what their requests said.
  using accounts = std::vector<demand_book::account>;

  struct node {
    node_id name;
    std::uint64_t incarnation = 1;
    double capacity = 1;  ///< native, in unit nodes
    std::uint32_t connections_max = 1024;
  };
  /// The entry changes it by itself, so every question brings it along.
  struct occupancy {
    std::uint32_t connections = 0;
    bool full = false;
  };
  /// By what a connection is known when it comes back.
  struct origin {
    std::string balancer;
    std::uint64_t line = 0;
    std::string client_hash{};  ///< empty: unknown
  };
  struct offer {
    origin from;
    std::uint32_t attempt = 1;
    bool last_resort = false;
    double demand = 0;  ///< where it was before, in unit nodes; 0: unknown
    /// Whether others of its address are here. That takes a search, so it is seldom asked.
    std::function<bool()> shares_address = [] { return false; };
    bool own = false;  ///< the client has dialled this node, so any other would need a relay
  };
  struct answer {
    balance::offer weighed;  ///< all that the verdict rests on
    balance::verdict verdict;
    double demand = 0;  ///< as far as it is believed
    double credit = 0;  ///< counts as load until it is measured
  };
  /// What peers are told.
  struct word {
    peer_level own;
    std::uint64_t sequence = 0;
  };

  admission_core(node self, const balance::settings& settings);
  /// What was measured and heard is kept.
  void configure(const balance::settings& settings);

  // ---- a sample, in this order ----
  /// Returns all that was ever declared, spread over time: what that resource is measured by.
  double on_declared(time now, const accounts& open);
  void on_load(time now, std::vector<balance::resource_sample> measured, std::size_t open);
  /// Shares the load out. The `direct` are those who come straight, since the start.
  void on_accounts(time now, accounts open, std::uint64_t direct_requests = 0,
                   std::uint64_t direct_bytes = 0);

  // ---- peers ----
  void set_peers(const std::vector<node_id>& all) { peers_.set_peers(all); }
  word publish(time now, occupancy here);
  void on_word(const word& said) { peers_.on_indicators(said.own, said.sequence); }
  /// As it would be published now.
  peer_level level(time now, occupancy here) const;
  /// For a balancer: the own level, then those of some peers.
  std::vector<peer_level> digest(time now, occupancy here) const;
  /// L with the own level as it was published; what acceptance is relative to.
  double fleet_level(time now) const { return peers_.fleet_level(now, {published_, capacity()}); }

  // ---- taking ----
  /// Returns everything that the verdict on this offer depends on.
  balance::offer weigh(time now, const offer& wish, occupancy here) const;
  answer on_offer(time now, const offer& wish, occupancy here);
  /// Records a refusal that has not come from on_offer().
  void on_refused(const answer& said) {
    tuner_.on_verdict(settings_.accept, said.weighed, said.verdict);
  }
  void on_never_came(time accepted_at, double credit) { meter_.on_never_came(accepted_at, credit); }
  void on_ended(std::uint64_t connection, time accepted_at, double credit);
  /// From now on it takes nobody.
  void drain() { draining_ = true; }
  void end_drain() { draining_ = false; }

  // ---- giving away ----
  /// `movable` is called only if the node has too much. Of each connection that is named the core
  /// waits for on_given_away, on_kept, on_gone or on_ended.
  rebalancer::decision rebalance(time now,
                                 const std::function<std::vector<rebalancer::candidate>()>& movable,
                                 const rebalancer::draw& random);
  void on_given_away(time now, std::uint64_t connection, const origin& from);
  void on_kept(time now, std::uint64_t connection) { balancing_.on_kept(now, connection); }
  void on_gone(std::uint64_t connection) { balancing_.on_gone(connection); }
  /// Every peer that a balancer asked has refused what a first attempt may meet (B8).
  void on_nobody_takes() { peers_.on_nobody_takes(); }

  /// Adjusted, in unit nodes.
  double capacity() const { return self_.capacity * (1 - settings_.load.failure_overhead); }
  double demand(std::uint64_t connection) const { return demands_.demand(connection); }
  double adjustment() const { return tuner_.adjustment(); }
  bool draining() const { return draining_; }
  void set_least_load(double fraction) { meter_.set_floor(fraction); }
  const balance::load_meter& meter() const { return meter_; }
  const peer_table& peers() const { return peers_; }

private:
  balance::offer first_attempt(time now, occupancy here) const;
  bool cooling(time now, const offer& wish) const;
  double credit_for(time now, double demand) const;

  node self_;
  balance::settings settings_;
  balance::load_meter meter_;
  balance::declared_meter declared_;
  balance::threshold_tuner tuner_;
  peer_table peers_;
  demand_book demands_;
  rebalancer balancing_;
  refusal_window refusals_;

  std::vector<balance::resource_sample> latest_;
  bool sampled_ = false;
  std::uint32_t sampled_connections_ = 0;
  double published_ = 0;
  std::uint64_t sequence_ = 0;
  std::uint64_t accepted_ = 0;
  bool draining_ = false;
};

}  // namespace dunlin
