/// RAFT CORE: the consensus of one partition, as a pure state machine (Q1, decision 7; Ongaro &
/// Ousterhout 2014, Ongaro's thesis for pre-vote, transfer and ReadIndex; the
/// step/tick/propose/ready shape of etcd). No clock, socket, disk or library: the owner feeds
/// messages, ticks and the completion of its own writes, and performs what `take_ready()` hands
/// out. Only leases ask for the time, by a function of the owner's.
///
/// Nothing that a peer sends stops the process: what contradicts itself or this log is ignored.
/// What the owner gets wrong, and what the disk gives back wrong, does (DUNLIN_ASSERT).
///
/// Output gating: the core itself holds back every message that promises durability (votes, append
/// answers) until `on_stored` says that term, vote and entries are on disk. Whatever
/// `ready.messages` contains may be sent at once. A leader's appends leave before its own write is
/// durable; its own vote for an index counts only after on_stored.
///
/// A replica whose log began later than the group, because its disk was emptied, is a *newcomer*:
/// it takes entries and states as everybody does, but neither votes nor counts until the leader,
/// once it has caught up, has had its new life committed by a majority without it. Empty logs elect
/// a leader only where all of them began with the group, and only unanimously.
///
/// Voters change by orders, which have numbers: the log says the newest that was carried out, and
/// no earlier one is afterwards.
#pragma once

#include "actors/partition/raft/raft_log.hpp"
#include "actors/partition/raft/raft_progress.hpp"
#include "actors/partition/raft/raft_roster.hpp"
#include "actors/partition/raft/raft_types.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace dunlin::raft {

class raft_core {
public:
  /// `random` answers a number to draw election timeouts from.
  raft_core(options config, std::function<std::uint64_t()> random, restored from);

  void tick();
  void step(message incoming);
  /// The link to the leader has closed, so its process has probably ended. A follower campaigns
  /// without waiting for its timeout, as soon as it has no promise to keep.
  void suspect_leader();

  /// Appends a command; answers its (term, index). Errors: not_leader, overloaded (uncommitted
  /// bytes), unavailable (a transfer is under way).
  result<position> propose(buffer command);

  /// Asks for a linearizable read; the id comes back in reads or reads_failed (batched: one round
  /// of heartbeats serves all waiting; none is needed under a lease, or if the asker confirms).
  /// Errors: not_leader, overloaded.
  result<std::uint64_t> read(const voter_term& asker = {});
  /// The asker and this leader are a majority in its term.
  bool is_confirmed_by(const voter_term& asker) const;

  /// Whether a leader asks for leases: not while a voter might come back as one that forgets them.
  void let_lease(bool yes) { asks_for_lease_ = yes; }
  /// Nobody else can have been elected by now. The only voter knows that without asking.
  bool has_lease() const;

  // ---- lent leases (docs/decisions/0091) ----

  /// Nobody else can be elected for `valid` by any clock, which is over after `wait` by this one.
  struct lent_lease {
    lease_time valid{}, wait{};
  };
  /// Lends what is left of the lease, if anything. This replica then helps no other to lead and
  /// changes no voter until that has ended or is returned.
  lent_lease lend();
  /// A hand-over or a change of voters waits for on_leases_returned().
  bool wants_leases_back() const;
  void on_leases_returned();

  // ---- rest (docs/decisions/0054) ----

  /// Whether the owner could take over the heartbeats or the election timer now.
  void let_rest(bool yes) { lets_rest_ = yes; }
  /// If this is true, the owner may stop ticking. Until wake() it may then only read, and step the
  /// replies of followers that rest on.
  bool may_rest() const;
  bool has_open_reads() const { return !round_.empty() || !gathering_.empty(); }
  /// A resting leader has no regular heartbeats that would replace lost ones.
  void repeat_read_round();
  void take_leases(const rest_account& account);
  void wake(const rest_account& account);

  void on_stored(std::uint64_t token);
  void on_applied(index_t index);

  /// Hands leadership to `to` (a voter), or gives up after an election timeout.
  result<void> transfer(const node_id& to);

  /// Whether newcomers may be made members: not while a replica would not keep what says so.
  void let_newcomers_in(bool yes) { lets_newcomers_in_ = yes; }

  /// These are to be the voters, whenever this replica leads. Not while a replica would pass over
  /// the entries that say so.
  void regroup(std::uint64_t order, std::vector<node_id> voters);
  /// Logs these voters in a new term, without a majority. Committed entries that this log lacks are
  /// lost. False: a leader is known, the term is not new, or the log does not end at `last`.
  bool force_voters(const configuration& next, term_t term, position last);
  /// Whether the message proves that this replica has lost entries that it had acknowledged.
  bool proves_loss(const message& m) const;
  /// Until it is given again. A change that the log has begun is ended all the same.
  void forget_order();
  /// Who is or may come to be sent the log: the voters, and those of an order not yet carried out.
  std::vector<node_id> readers() const;

  /// Leader with a log that cannot grow (full disk): hands leadership to the most advanced voter.
  void step_aside(const node_id& only_for = {});

  bool has_ready() const;
  ready take_ready();

  /// Forgets entries up to `index` (<= applied): the owner has a durable state there. A replica
  /// that lacks its state may forget any committed entries.
  void compact(index_t index);

  // ---- snapshots, as the leader (decision 9) ----

  /// A peer that is heard of needs what this log has forgotten, and nothing useful is offered: the
  /// owner makes a copy of its state, then calls offer_snapshot().
  bool wants_snapshot() const;
  /// Offers a copy of this replica's state to all who need one. Ignored if this replica does not
  /// lead, or if its log does not go on from there any more.
  void offer_snapshot(snapshot_ptr offer);
  /// The copy is gone.
  void withdraw_snapshot() { offered_ = nullptr; }
  /// Null: none, which is so whenever leadership is lost.
  const snapshot_ptr& offered() const { return offered_; }
  /// Somebody who is heard of may be fetching what is offered.
  bool snapshot_in_use() const;

  // ---- snapshots, as a follower that `ready.fetch` told to fetch one ----

  /// Null: none, or what was wanted has come by other ways.
  const snapshot_ptr& wanted() const { return wanted_; }
  /// The owner has all the bytes and replaces its state next; nothing is handed out to be applied
  /// until on_snapshot_…. False: no longer wanted.
  bool begin_install(const std::string& identity);
  /// The wanted state is this replica's own now, and durable; `accepted` is what it says of lives.
  void on_snapshot_installed(std::optional<configuration> accepted = {});
  /// It could not be fetched, was not what it was said to be, or there is no room. The leader
  /// offers again later.
  void on_snapshot_failed(const std::string& identity);

  // ---- a damaged state (docs/decisions/0057) ----

  /// The owner's state is unusable. The replica keeps its log, term and vote, so it still votes and
  /// stores entries. It applies nothing, gives up leading, and asks the leader for a snapshot.
  void lose_state();
  bool lacks_state() const { return lacks_state_; }

  role current_role() const { return role_; }
  term_t term() const { return hard_.term; }
  const node_id& leader() const { return leader_; }  ///< empty: unknown
  index_t commit() const { return commit_; }
  /// As the leader has said last, which may be far ahead.
  index_t known_commit() const { return std::max(commit_, leader_commit_); }
  index_t last_index() const { return log_.last_index(); }
  term_t last_term() const { return log_.last_term(); }
  index_t first_index() const { return log_.first_index(); }
  /// None: compacted (first_index() - 1 still has one) or beyond the end.
  std::optional<term_t> term_at(index_t index) const { return log_.term_at(index); }
  index_t match_of(const node_id& peer) const;  ///< leader only; 0: unknown
  const std::vector<node_id>& voters() const { return roster_.voters(); }
  const configuration& in_force() const { return roster_.in_force(); }
  life_t life() const { return config_.life; }
  /// Whether this replica votes and counts: as far as it knows, its life is the accepted one.
  bool is_member() const;
  /// Whether the group has accepted this life of a voter, as far as this replica knows.
  bool accepts(const node_id& voter, life_t life) const { return roster_.accepts(voter, life); }
  bool leads() const { return role_ == role::leader; }

  const node_id& vote() const { return hard_.vote; }
  index_t applied() const { return applied_; }
  index_t stored_index() const { return log_.stored(); }  ///< entries up to here are on disk
  const entry* find(index_t index) const { return log_.find(index); }
  std::size_t log_bytes() const { return log_.bytes(); }
  /// The lowest index above which the log holds at most `bytes`.
  index_t index_keeping(std::size_t bytes) const { return log_.index_keeping(bytes); }

  /// Every voter's disk holds the committed log up to here, as the leader says: compacting no
  /// further than this leaves nobody behind who would need a snapshot.
  index_t settled() const { return settled_; }
  /// Returns the last index that all reachable followers have, except those that need a snapshot.
  index_t lowest_reachable_match() const;

  /// Leader only: the peer needs entries that the log no longer holds. It gets heartbeats and
  /// nothing else until a snapshot has brought it to first_index() - 1.
  bool needs_snapshot(const node_id& peer) const;
  bool anybody_needs_snapshot() const;
  /// Leader only: the peer has been heard of in the present or the last check-quorum window.
  bool is_reachable(const node_id& peer) const;
  /// Empty: no transfer is under way.
  const node_id& transfer_target() const { return transferee_; }

private:
  // raft_core.cpp: lives, time, work for the owner
  bool is_plausible(const message& m) const;
  bool admit_higher_term(const message& m);
  void answer_stale(const message& m);
  void become_follower(term_t term, const node_id& leader);
  void reset_election_timer();
  void tick_leader();
  bool is_alone() const { return voters().size() == 1 && voters().front() == config_.self; }
  /// Leader only: itself, and the peers that count and of whose progress it `holds`.
  template <class Holds>
  bool is_quorum_with(Holds holds) const {
    return roster_.is_quorum([&](const node_id& name) {
      const auto peer = peers_.find(name);
      return peer == peers_.end() ? name == config_.self : holds(peer->second) && counts(*peer);
    });
  }
  void append(entry e);
  message make(message_kind kind, const node_id& to) const;
  void send(message m) { outbox_.push_back(std::move(m)); }
  void send_when_stored(message m);
  bool unstored() const { return hard_changed_ || reset_ || log_.has_unhanded(); }
  bool hard_is_stored() const { return !hard_changed_ && hard_token_ <= token_stored_; }
  index_t ready_to_apply() const;
  std::uint64_t token_of_pending() const { return token_issued_ + (unstored() ? 1 : 0); }
  void release_held();
  void set_hard(term_t term, const node_id& vote);

  // raft_members.cpp
  bool is_founding() const;
  bool may_vote_for(const message& candidate) const;
  bool counts(const std::pair<const node_id, progress>& peer) const;
  void follow_life(const message& m);
  void accept_newcomer();
  entry first_of_term() const;

  // raft_regroup.cpp
  bool has_order() const;
  void choose_peers();
  bool may_configure() const;
  bool keeps_up(const progress& peer) const;
  void append_configuration(const configuration& next);
  void follow_order();
  void enter_joint();
  void leave_joint();

  // raft_election.cpp
  bool would_win(bool with_the_silent) const;
  bool in_lease() const;
  void campaign(bool transfer);
  void become_candidate(bool transfer);
  void become_leader();
  void ask_for_pre_votes();
  void ask_for_vote(const node_id& peer, message_kind kind, term_t term, bool transfer);
  void give_way(const message& m);
  void on_pre_vote(const message& m);
  void on_vote(const message& m);
  void on_ballot(const message& m);
  void count_ballots();
  void count_own_vote();
  void on_timeout_now(const message& m);

  // raft_replication.cpp
  void on_append(message& m);
  bool merge(message& m);
  void reject_append(const message& m);
  void answer_append(const message& m, index_t matched);
  void on_append_reply(const message& m);
  index_t stored_by_quorum() const;
  void advance_commit();
  void commit_to(index_t index);
  void settle();
  void pump_appends();
  void send_heartbeat(const node_id& peer, const progress& state);
  void send_heartbeats();
  void check_quorum();
  void continue_transfer(const node_id& peer);

  // raft_snapshots.cpp
  bool is_useful(const snapshot_ptr& offer) const;
  bool serves(const progress& peer) const;
  void on_snapshot(const message& m);
  void want(const message& m);
  void on_snapshot_reply(const message& m);
  void offer_to(const node_id& name, progress& peer);

  // raft_damage.cpp
  index_t oldest_useful_state() const;
  bool may_campaign() const;
  void follow_need(const message& m);
  void leave_leadership();
  void regain_state(index_t at);

  // raft_lease.cpp
  void keep_former_promise();
  void ask_for_lease(message& heartbeat) const;
  void promise_lease(const message& heartbeat, message& reply);
  bool is_promised() const;
  bool has_lent() const;
  bool asks_leases_back();
  void take_promise(const message& reply, progress& peer) const;

  // raft_rest.cpp
  void count_quiet_tick();
  bool offers_rest() const;
  bool agrees_to_rest(const message& heartbeat) const;

  // raft_reads.cpp
  bool may_read() const;
  bool round_is_due() const { return !gathering_.empty() && round_.empty() && may_read(); }
  void start_read_round();
  void confirm_reads();
  void fail_reads();

  options config_;
  std::function<std::uint64_t()> random_;
  raft_log log_;
  raft_roster roster_;

  role role_ = role::follower;
  hard_state hard_;
  node_id leader_;
  index_t commit_ = 0;
  index_t leader_commit_ = 0;
  index_t settled_ = 0;
  index_t handed_to_apply_ = 0;
  index_t applied_ = 0;

  int election_elapsed_ = 0;
  int election_timeout_ = 0;  // of this wait
  int heartbeat_elapsed_ = 0;
  struct ballot {
    bool granted;
    life_t life;
  };
  std::map<node_id, ballot> ballots_;
  std::uint64_t own_vote_token_ = 0;  // counts when this is stored; 0: nothing waits
  lease_time promised_until_{};
  lease_time lent_until_{};
  std::uint64_t ordered_ = 0;
  std::vector<node_id> ordered_voters_;
  bool lets_rest_ = false;
  bool agreed_to_rest_ = false;  // as a follower, in answer to the newest message

  // Leader only.
  std::map<node_id, progress> peers_;
  std::size_t uncommitted_bytes_ = 0;
  bool appends_pending_ = false;
  index_t commit_of_window_ = 0;  // when this check-quorum window began
  node_id transferee_;
  int transfer_elapsed_ = 0;
  bool timeout_now_sent_ = false;
  bool lets_newcomers_in_ = true;
  bool asks_for_lease_ = false;
  bool voters_wait_for_leases_ = false;  // since the last tick
  index_t quiet_index_ = 0;              // the log has ended here for so many ticks
  int quiet_ticks_ = 0;
  term_t handed_over_in_ = 0;  // the newest term in which it told another to campaign
  std::uint64_t read_id_ = 0;
  std::uint64_t read_context_ = 0;  // of the newest round
  index_t round_index_ = 0;
  std::vector<std::uint64_t> round_;      // reads that the round in flight serves
  std::vector<std::uint64_t> gathering_;  // reads that the next round serves

  snapshot_ptr offered_;

  // Follower: the state that it waits for.
  snapshot_ptr wanted_;
  node_id wanted_from_;
  bool fetch_unhanded_ = false;
  bool installing_ = false;

  // A replica whose state is damaged.
  bool lacks_state_ = false;
  bool knows_voters_ = true;        // false: only the damaged state recorded them
  bool outruns_candidate_ = false;  // it has refused a candidate whose log is shorter

  // What the owner has to do.
  std::uint64_t token_issued_ = 0;
  std::uint64_t token_stored_ = 0;
  bool hard_changed_ = false;
  std::uint64_t hard_token_ = 0;  // under which the newest term and vote were given out
  std::optional<position> reset_;
  bool forgets_rest_ = false;
  struct held_message {
    std::uint64_t token;
    message what;
  };
  std::deque<held_message> held_;
  std::vector<message> outbox_;
  std::vector<ready::read_done> reads_done_;
  std::vector<std::uint64_t> reads_failed_;
};

}  // namespace dunlin::raft
