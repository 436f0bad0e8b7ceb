/// DISCOVERY CORE: who is there, who is suspected, who has failed (D1 to D5, docs/decisions/0028).
/// After SWIM (Das, Gupta, Motivala 2002) and Lifeguard (Dadgar, Phillips, Currey 2018). It decides
/// no leadership and no ownership. Knows no clock, no socket, no actor.
#pragma once

#include "actors/discovery/member_table.hpp"
#include "messages/vocabulary.hpp"

#include <optional>
#include <random>
#include <utility>
#include <variant>

namespace dunlin::discovery {

struct timings {
  time probe_interval{1000};
  time probe_timeout{500};  ///< a lost packet stalls a link for 200 ms
  time gossip_interval{100};
  time suspicion_min{5000};     ///< when others have confirmed it
  time suspicion_max{15000};    ///< of one accuser alone
  time suspicion_closed{2000};  ///< in place of the minimum, where a connection was closed
  time reconcile_interval{15000};
  time forget_after{3'600'000};
  /// In a cluster of more nodes, a daemon talks only to its neighbours.
  std::size_t mesh_nodes_max = 16;
  time neighbours_delay{1000};  ///< after a change: its rumour first uses the links that are open
  /// Each new link costs a TLS handshake, and a busy cluster must not answer its load with more.
  time forming_pause{3000};         ///< without a first word from any node: the cluster has formed
  time favour_dial_interval{5000};  ///< a helper dials one further node in this time
};

inline constexpr std::size_t nodes_max = 16'384;
inline constexpr std::size_t leases_max = 4096;

struct gossip {
  /// The numbers cross nodes.
  enum class kind : std::uint8_t { news, ping, ack, ping_for_me, no_ack, compare, differences };
  kind what = kind::news;
  std::uint64_t sequence = 0;
  node_id target{};
  std::vector<member> members{};
  digests sums{};            ///< compare
  std::uint32_t wanted = 0;  ///< differences: a bit for each shelf of which all is here
};

class discovery_core {
public:
  struct send {
    node_id to;
    gossip what;
  };
  /// Its state, duty or functions have.
  struct changed {
    member now;
  };
  /// A node has another life or state.
  struct heard {
    node_id node;
    health state;
    std::uint64_t life;
    std::uint32_t release;
  };
  /// The links to these nodes must stay open.
  struct watch {
    std::vector<node_id> neighbours;
  };
  using effect = std::variant<send, changed, heard, watch>;
  using effects = std::vector<effect>;

  /// `life` is greater at every start of the node.
  discovery_core(member self, std::uint64_t life, std::shared_ptr<const roster> founders,
                 std::uint64_t seed, time now, timings times = {});

  /// Returns the first neighbours.
  effects start() { return std::exchange(out_, {}); }
  effects on_gossip(time now, const node_id& from, const gossip& said);
  effects on_link_up(time now, const node_id& peer);
  effects on_link_down(time now, const node_id& peer, bool closed);
  /// A link that was idle could not be opened.
  effects on_link_not_opened(time now, const node_id& peer, bool closed);
  effects on_time(time now);
  time next_wake() const;
  /// The node is about to stop: that is no failure.
  effects leave(time now);

  /// Also renews. ec::invalid_argument; ec::overloaded at leases_max.
  result<effects> add_lease(time now, const std::string& id, function performs, time lease);
  /// ec::not_found, as the next.
  result<effects> end_lease(time now, const std::string& key);
  result<effects> set_duty(time now, const std::string& key, duty to);

  const member_table& view() const { return view_; }
  /// How far this daemon doubts itself: it waits so many times longer for answers.
  int self_doubt() const { return doubt_; }

private:
  struct probe {
    std::uint64_t sequence = 0;
    time due{};
    bool helped = false;
    std::size_t silent_helpers = 0;
  };
  struct favour {  // a probe for another daemon
    node_id asker, target;
    std::uint64_t sequence = 0;
    time due{};
  };

  // discovery_core.cpp: what is believed, and how it spreads
  const member& self() const { return *view_.find(name_); }
  void wake_up(time now);
  effects done();
  void learn(const node_id& from, member said);
  void learn_of_self(const member& said);
  void believe(member one);
  void tell(const node_id& to, std::vector<member> all);
  void spread();
  void reconcile(const node_id& with);
  void answer_comparison(const node_id& from, const gossip& said);
  void answer_differences(const node_id& from, const gossip& said);
  std::vector<node_id> some_nodes(std::size_t count, const node_id& but = {});
  bool is_sparse() const { return !neighbours_.empty(); }
  bool is_neighbour(const node_id& node) const;
  void choose_neighbours();
  /// The nodes with which this daemon talks: all of them, or its neighbours.
  std::size_t contacts() const { return is_sparse() ? neighbours_.size() : view_.nodes(); }
  const member& contact(std::size_t index) const;
  void sweep();
  void look_at_lease(const member& one);

  // discovery_core_probes.cpp: failure detection
  void probe_next();
  void ping_unheard();
  bool may_dial_as_favour(const node_id& target);
  void begin_probe(const node_id& target);
  void ping(const node_id& target, std::uint64_t sequence);
  void ask_helpers(const node_id& target);
  void end_probe(const node_id& target);
  void take_answer(const node_id& from, const gossip& said);
  void do_favour(const node_id& asker, const gossip& said);
  void look_at_probes();
  time end_of_suspicion(const member& one) const;

  node_id name_;
  timings times_;
  member_table view_;
  std::minstd_rand random_;
  time now_, probe_at_, gossip_at_, reconcile_at_, sweep_at_;
  effects out_;
  int doubt_ = 0;
  int young_comparisons_ = 3;
  std::uint64_t sequence_ = 0;
  std::size_t next_target_ = 0, next_unheard_ = 0;
  time formed_at_;  // until then no node is probed or replaced because it is late
  time favour_dial_at_{};
  node_id favour_dialed_;
  std::vector<node_id> neighbours_;  // ascending; none in a small cluster
  std::optional<time> neighbours_at_;
  std::map<std::string, std::size_t> rumours_;  // how often each is still to be told
  std::map<std::string, time> suspects_;        // since when, as heard here
  std::map<std::string, time> renewals_;        // of leases that this daemon looks after
  std::map<node_id, bool> unlinked_;            // whether closed, else silent
  std::map<node_id, probe> probes_;
  std::map<std::uint64_t, favour> favours_;
};

}  // namespace dunlin::discovery
