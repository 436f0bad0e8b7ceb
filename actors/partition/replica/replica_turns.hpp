/// REPLICA TURNS: the state of a partition replica and one turn of it: an input to the core, then
/// all the work that the core has ready. Internal to the replica.
#pragma once

#include "actors/partition/announcer/change_memory.hpp"
#include "actors/partition/leader/steady_watch.hpp"
#include "actors/partition/replica/body_room.hpp"
#include "actors/partition/replica/disk_watch.hpp"
#include "actors/partition/replica/follower_lag.hpp"
#include "actors/partition/replica/partition_replica.hpp"
#include "actors/partition/replica/replica_lending.hpp"
#include "actors/partition/replica/request_tally.hpp"
#include "actors/partition/replica/unstored_steps.hpp"
#include "actors/partition/replica/voter_space.hpp"
#include "actors/partition/replica/waiting_reads.hpp"
#include "actors/partition/replica/write_pace.hpp"

#include <atomic>
#include <map>
#include <set>
#include <string>

namespace dunlin {

class buffered_store;

class replica_turns {
public:
  using self_pointer = partition_replica_actor::stateful_pointer<partition_replica_state>;

  replica_turns(self_pointer self, partition_replica_options options);
  ~replica_turns();

  /// Ends the actor if its store fails, or is ahead of its log.
  void start();
  /// Ends the actor; what waits is told.
  void stop(const char* step, ec reason, const std::string& detail);
  void end(const caf::error& reason);

  void on_message(v1::RaftMessage&& incoming);
  void on_stored(const log_stored& done);
  void on_tick();
  void on_step_aside(const node_id& successor);
  void on_link_lost(const node_id& peer);
  // replica_applying.cpp
  /// Frees the cached rows once they are not read any more. It follows whatever may have read some.
  void watch_cache();
  // replica_moving.cpp
  void on_duty(const replica_duty& duty);
  void on_force(const v1::ForceVoters& order);
  void on_retire();
  // replica_leading.cpp
  caf::result<v1::CommandReply> on_command(v1::PartitionCommand&& wish);
  caf::result<v1::QueryReply> on_query(const v1::PartitionQuery& wish);
  void on_propose(const propose_round& wish);
  // replica_resting.cpp
  void on_rest_call(const rest_call& call);
  // replica_damage.cpp
  void on_damaged(const state_damaged& found);
  // replica_disk.cpp
  void on_refused(const log_refused& no);
  // replica_announcing.cpp
  void on_announced(const rows_announced& done);
  // replica_snapshots.cpp
  void on_share(const log_share& share);
  void on_checkpointed(const state_checkpointed& done);
  void on_copied(const state_copied& done);
  void on_fetched(const state_fetched& done);
  void on_installed(const state_installed& done);
  const state_keeper_actor& keeper() const { return options_.keeper; }
  v1::ReplicaStatus status();

private:
  struct proposal {
    raft::term_t term;
    std::uint64_t round;
  };

  /// Shows the rest board that the replica is in a turn which may wait for the disk.
  class turn_mark {
  public:
    explicit turn_mark(std::atomic<std::uint32_t>& turns) : turns_{turns} { ++turns_; }
    ~turn_mark() { ++turns_; }
    turn_mark(const turn_mark&) = delete;
    turn_mark& operator=(const turn_mark&) = delete;

  private:
    std::atomic<std::uint32_t>& turns_;
  };

  void turn();
  void tick_core();
  void perform(raft::ready work);
  void store(raft::ready& work);
  void tell_of_stranger(const node_id& from);
  void tell_leader();
  std::uint32_t seat() const { return options_.seat.value_or(options_.id); }
  bool full() const { return log_full_ || disk_fullness_ >= fullness::full; }

  // replica_applying.cpp
  void apply_all(const raft::ready& work);
  void apply(const raft::entry& e);
  void configure(const raft::entry& e, const v1::RaftConfiguration& members);
  std::optional<raft::configuration> accepted() const;
  void commit_in_steps();
  void commit_at_tick();
  void commit();

  // replica_moving.cpp
  const partition_actor& peer(const node_id& name);
  std::map<node_id, partition_actor> peers_of(const std::vector<node_id>& names);
  void follow_voters();
  bool is_read_only_by(const std::vector<node_id>& names) const;
  void forget_comers();
  void follow_order();
  bool may_come(const node_id& name);
  bool is_of_earlier_stay(const node_id& name, const v1::ReplicaStatus& said) const;
  void describe_for_steward(v1::ReplicaStatus& to);

  // replica_leading.cpp
  void follow_role();
  bool is_held(std::string_view bucket_id) const;
  void wake_courier(bool repeats = false);
  void answer_applied(const raft::entry& e, std::vector<v1::CommandReply> replies);
  void answer_reads(const raft::ready& work);
  void answer(waiting_reads::read& one);

  // replica_lending.cpp
  leases::time lease_now() const;
  void start_lending();
  void stop_lending();
  void publish_term();
  void follow_term();
  void withdraw_term();
  /// While this is true, whatever shows the state must leave through hold_output().
  bool holds_output() const;
  void hold_output(replica_lending::output output);
  std::optional<v1::LeaseGrant> lend(const v1::LeaseHolder& to,
                                     std::span<const leases::row_hash> rows);
  v1::QueryReply answer_with_lease(const v1::PartitionQuery& query);
  caf::result<v1::QueryReply> renew_leases(const v1::PartitionQuery& wish);
  void check_basis_of_leases();
  void send_recall(const leases::lease_table::recall& one);
  void on_lease_timer(leases::time armed_for);
  void follow_leases();
  void deliver_after_recalls(caf::typed_response_promise<v1::QueryReply> promise,
                             v1::QueryReply reply);
  template <class To, class Message>
  void send_after_recalls(const To& to, Message message) {
    if (!holds_output()) return self_->send(to, std::move(message));
    hold_output([this, to, message = std::move(message)](bool may_leave) {
      if (may_leave) self_->send(to, message);
    });
  }

  // replica_resting.cpp
  bool is_fit_to_rest() const;
  void rest_if_agreed();
  /// Must come before any input to the core, except a read under a lease.
  void wake();
  void leave_rest_board();
  bool has_chores() const;
  void tick_while_needed();

  // replica_mending.cpp
  void scrub_bodies();
  void verify_bodies();
  void note_if_lost(const std::string& row);
  void tell_of_lost_bodies();
  bool is_damaged(const std::string& row);
  void mend_and_answer(const std::string& row, waiting_reads::read one);
  /// `done` hears false if a peer that may have the bytes has not answered.
  void mend(const std::string& row, std::function<void(bool settled)> done);
  bool take_body(const std::string& row, const v1::QueryReply& said);
  result<v1::QueryReply> look_up(const v1::PartitionQuery& query);

  // replica_damage.cpp
  /// Afterwards the replica has either stopped or no machine.
  void on_store_error(const char* step, const store_error& error);
  void lose_state(const char* step, const std::string& detail);
  void report_damage(const char* step, const std::string& detail);
  void report_repair();
  void end_damage();
  void tell_of_damage() const;
  void tell_of_checksums() const;
  void watch_checksums();
  raft::index_t cut_index_without_state(bool force) const;
  caf::error not_leader() const;
  bool has_state() const { return !stopped_ && machine_; }
  /// A leader serves nobody before this holds.
  bool is_raised() const { return machine_ && machine_->agreed_release() >= oldest_peer_release; }

  // replica_disk.cpp
  void watch_disk();
  void tell_of_disk() const;
  void look_for_room();
  fullness fullness_of_majority() const;
  caf::error refusal_for_space(const v1::Command& command);
  void leave_to_one_with_room();
  void tell_of_room();
  std::uint64_t find_room_for_bodies() const;
  bool take_room_for_body(const v1::Command& command);
  void give_back_room();

  // replica_announcing.cpp
  void start_announcing();
  void stop_announcing();
  void offer_rows();
  void show_outbox(std::uint64_t rows);
  void remember_changes();
  v1::QueryReply change_age(const v1::GetChangeAge& of) const;

  // replica_snapshots.cpp
  bool begin_where_log_and_state_agree(raft::restored& from);
  void cut_log(bool force);
  void checkpoint();
  raft::index_t cut_index(bool force) const;
  std::optional<raft::index_t> catch_up_floor(bool log_is_crowded) const;
  void follow_snapshots();
  void make_copy();
  bool is_snapshot_awaited() const;
  void on_snapshot_over(raft::index_t index, bool is_refused);
  void lift_pace();
  caf::error refusal_for_pace(const v1::Command& command);
  void fetch(const raft::ready& work);
  body_salvage::replayer log_replayer() const;
  void refuse_fetch(const raft::snapshot& offered);
  void open_state();
  void close_state();
  std::string open_state_at_start();
  void arm_tick();
  std::chrono::milliseconds now() const;
  std::chrono::microseconds now_us() const;

  self_pointer self_;
  partition_replica_options options_;
  std::unique_ptr<partition_machine> machine_;
  std::unique_ptr<raft::raft_core> core_;
  std::map<node_id, partition_actor> peers_;  // whom it has had to do with
  replica_duty duty_;
  /// Of a node that is ordered in.
  struct comer {
    std::uint32_t release = 0;
    raft::index_t heard_at = 0;  ///< the end of the log when it said so
    bool asked = false;          ///< and not heard yet
  };
  std::map<node_id, std::shared_ptr<comer>> comers_;
  bool stopped_ = false;
  bool retiring_ = false;

  bool resting_ = false;
  bool ticking_ = false;  // a tick is armed
  bool counts_keys_ = true;
  std::shared_ptr<std::atomic<std::uint32_t>> turns_ =
      std::make_shared<std::atomic<std::uint32_t>>(0);
  std::optional<std::uint64_t> resting_bytes_;  // of the store, once it has no chores left
  std::uint64_t requests_before_rest_ = 0;
  std::chrono::milliseconds scrub_alarm_{};

  steady_watch own_clock_;  // observed at the start, and whenever somebody asks for the status
  partition_leader_actor leader_;  // of led_term_; null: this replica does not lead
  raft::term_t led_term_ = 0;
  std::vector<node_id> led_voters_;      // as the leader was told
  std::uint64_t inherited_through_ = 0;  // ticks whose changes were not seen here
  request_tally requests_;
  raft::term_t told_term_ = 0;  // whose leader leader_known has heard of
  std::map<raft::index_t, proposal> proposals_;
  std::map<std::string, std::uint64_t> events_told_;  // EventBacklog.added, in this term
  change_memory changes_;                             // that are announced
  announcer_actor announcer_;                         // of led_term_; null: none
  std::uint64_t offered_through_ = 0;                 // it was given the rows up to this tick
  std::size_t offer_room_ = 0;                        // rows that it would take now
  std::chrono::milliseconds offer_next_{};            // rows wait until then, unless they are many
  bool is_offer_due_ = false;                         // a timer waits for offer_next_
  gauge* outbox_rows_ = nullptr;                      // of the registry; null: never shown
  std::uint64_t outbox_shown_ = 0;
  waiting_reads reads_;
  std::unique_ptr<replica_lending> lending_;  // of led_term_; null: none
  raft::term_t published_term_ = 0;

  std::string scrub_from_;  // empty: between two rounds
  std::chrono::milliseconds scrub_next_{};
  std::set<std::string> lost_bodies_;  // rows of which no replica has a good copy
  /// A snapshot brings its sender's damage along: a new replica looks for it before old ones go.
  struct verification {
    std::optional<std::string> from{""};  ///< none: through
    std::size_t mending = 0;
    bool again = false;  ///< some peer was not heard, or some body mended
  };
  std::shared_ptr<verification> verifying_ = std::make_shared<verification>();
  /// A mended body and the switch to required checksums are in no log, so they survive a power
  /// failure only after a checkpoint.
  enum class mends : std::uint8_t { durable, waiting, in_checkpoint };
  mends mends_ = mends::durable;

  unstored_steps unstored_;
  bool log_full_ = false;
  log_share log_share_;
  fullness disk_fullness_ = fullness::ample;
  voter_space voter_space_;
  std::size_t rows_admitted_ = 0;  // since the last commit, while the disks are nearly full
  body_room body_room_;
  bool store_changed_ = true;  // since it was last asked to shrink
  bool shrunk_ = false;        // since the last checkpoint
  disk_watch disk_;
  std::chrono::milliseconds room_looked_for_{};
  std::chrono::milliseconds step_aside_next_{}, step_aside_wait_{};

  std::size_t uncommitted_entries_ = 0;
  buffered_store* rows_ = nullptr;  // is options_.store while there is a machine
  raft::index_t applied_at_tick_ = 0;
  std::chrono::milliseconds committed_at_{};
  bool watches_cache_ = false;
  std::uint64_t bytes_since_checkpoint_ = 0;
  raft::index_t checkpointed_ = 0;  // the store survives a crash up to here
  bool checkpointing_ = false;      // asked, not yet answered
  raft::index_t configured_ = 0;    // the newest entry of this life that says who belongs here

  // As the leader: a copy of the state, asked for or made.
  raft::index_t copy_floor_ = 0;  // the copy is of this index or a later one; 0: none
  std::string copy_;              // its identity
  std::chrono::milliseconds copy_next_{};
  // The size of the copied state. It is 0 once the followers have caught up with the log too.
  std::uint64_t catch_up_bytes_ = 0;
  write_pace pace_;
  std::uint64_t state_bytes_ = 0;  // at the last checkpoint, since a damaged store tells nothing
  // As a follower.
  follower_lag lag_;
  raft::snapshot_ptr fetching_;    // the keeper is at it; null: it is not
  bool installing_ = false;        // there is no machine
  std::uint64_t reset_token_ = 0;  // once stored the log knows of the installed state; 0: it does
};

}  // namespace dunlin
