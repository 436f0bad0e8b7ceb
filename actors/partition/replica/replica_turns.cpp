#include "actors/partition/replica/replica_turns.hpp"

#include "actors/partition/raft/raft_codec.hpp"
#include "messages/cluster_map.hpp"
#include "messages/error.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin {

replica_turns::replica_turns(self_pointer self, partition_replica_options options)
    : self_{self}, options_{std::move(options)}, changes_{{}, now_us()} {}

replica_turns::~replica_turns() {
  leave_rest_board();
  withdraw_term();
}

std::chrono::milliseconds replica_turns::now() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
      self_->clock().now().time_since_epoch());
}

std::chrono::microseconds replica_turns::now_us() const {
  return std::chrono::duration_cast<std::chrono::microseconds>(
      self_->clock().now().time_since_epoch());
}

void replica_turns::start() try {
  checkpointed_ = options_.recovered.compacted_index;
  const auto damage = open_state_at_start();
  auto restored = restored_from(std::exchange(options_.recovered, {}),
                                machine_ ? machine_->applied() : checkpointed_);
  restored.lacks_state = !machine_;
  if (machine_) restored.accepted = accepted();
  if (machine_ && !begin_where_log_and_state_agree(restored)) return;
  own_clock_.observe(*options_.clock, now());
  raft::options config;
  config.self = options_.self;
  config.voters = options_.voters;
  config.life = options_.life;
  config.founding = options_.founding;
  config.codec = raft::stored_configurations();
  config.election_ticks = election_ticks(options_.heartbeat, options_.election);
  if (options_.clock->since_boot())
    config.clock = [clock = options_.clock] { return clock->since_boot().value(); };
  config.promise = lease_promise(options_.heartbeat, options_.election);
  // What comes in one message is stored under one token: a log with little room takes it piecemeal.
  config.append_bytes_max = options_.entry_bytes_max;
  if (options_.inflight_bytes_max > 0) config.inflight_bytes_max = options_.inflight_bytes_max;
  if (options_.inflight_messages_max > 0)
    config.inflight_messages_max = options_.inflight_messages_max;
  auto random = [source = options_.random] { return source->next(); };
  core_ = std::make_unique<raft::raft_core>(std::move(config), random, std::move(restored));
  step_aside_wait_ = options_.room_interval;
  if (options_.keeper)
    self_->send(
        options_.keeper,
        keep_state{seat(), self_, machine_ ? options_.store->background() : nullptr, options_.id});
  if (!machine_) report_damage("start", damage);
  self_->send(options_.writer, log_join{self_});
  arm_tick();
} catch (const store_error& error) {
  on_store_error("start", error);
}

void replica_turns::stop(const char* step, ec reason, const std::string& detail) {
  if (stopped_) return;
  log::error("partition.stopped", {{"partition", options_.id},
                                   {"step", step},
                                   {"reason", to_string(reason)},
                                   {"detail", detail}});
  end(make_error(reason, step));
}

void replica_turns::end(const caf::error& reason) {
  if (std::exchange(stopped_, true)) return;
  leave_rest_board();
  reads_.fail_all(make_error(ec::stopping));
  stop_lending();
  withdraw_term();
  if (leader_) self_->send(leader_, leadership_lost{});
  stop_announcing();
  lift_pace();
  self_->quit(reason);
}

// Aligned, so that all groups of a node beat together and their messages share frames.
void replica_turns::arm_tick() {
  if (std::exchange(ticking_, true)) return;
  const auto period = options_.heartbeat;
  const auto wait = period - now() % period;
  self_->delayed_send(self_, wait, caf::tick_atom_v);
}

void replica_turns::on_message(v1::RaftMessage&& incoming) {
  if (incoming.partition() != options_.id) return;
  const auto space = static_cast<fullness>(incoming.fullness());
  auto decoded = raft::decode(std::move(incoming));
  if (!decoded) return;
  if (std::ranges::count(core_->voters(), decoded->from) > 0)
    voter_space_.hear(decoded->from, space, now());
  if (resting_ && core_->leads() && decoded->rest && decoded->term == core_->term()) {
    // The offer to rest may have been repeated before the first answer arrived.
    if (!core_->has_open_reads()) return;
    core_->step(std::move(*decoded));
    if (!core_->may_rest()) wake();
    return turn();
  }
  wake();
  if (!decoded->regrouped) tell_of_stranger(decoded->from);
  if (core_->proves_loss(*decoded)) {
    const auto evidence =
        fmt::format("it has acknowledged entry {} of partition {} to {}, but its log ends at {}",
                    decoded->acknowledged, options_.id, decoded->from, core_->last_index());
    if (options_.went_back) options_.went_back(evidence);
    return stop("log", ec::stale, evidence);
  }
  if (decoded->rest) core_->let_rest(is_fit_to_rest());
  const auto ends_snapshot = decoded->kind == raft::message_kind::snapshot_reply;
  const auto is_append = decoded->kind == raft::message_kind::append;
  const auto [index, is_refused] = std::pair(decoded->log_index, decoded->reject);
  core_->step(std::move(*decoded));
  if (ends_snapshot) on_snapshot_over(index, is_refused);
  if (is_append) lag_.observe(now(), core_->commit(), core_->known_commit());
  turn();
  rest_if_agreed();
}

void replica_turns::on_force(const v1::ForceVoters& order) {
  wake();
  const auto next = raft::configuration_of(order.configuration());
  if (!next || !core_->force_voters(*next, order.term(), {order.last_term(), order.last_index()}))
    return;
  log::warn("partition.voters_forced", {{"partition", options_.id}, {"after", order.last_index()}});
  turn();
}

/// Two files that disagreed when the cluster was founded: neither side would ever find a quorum.
void replica_turns::tell_of_stranger(const node_id& from) {
  if (!options_.board || from == options_.self || core_->in_force().order > 0 ||
      maps::has(core_->voters(), from) || maps::has(duty_.holders, from) || peers_.contains(from))
    return;
  options_.board->post("voters of partition " + std::to_string(options_.id),
                       notices::kind::foreign_node,
                       from + " votes on partition " + std::to_string(options_.id) +
                           ", but not as this node knows it: they were founded with different "
                           "topology files");
}

void replica_turns::on_stored(const log_stored& done) {
  log_full_ = done.full;
  if (done.token == 0) return;
  unstored_.on_stored(done.token);
  core_->on_stored(done.token);
  if (reset_token_ != 0 && reset_token_ <= done.token) {
    reset_token_ = 0;
    self_->send(options_.keeper, forget_mark{seat()});
  }
  turn();
}

void replica_turns::on_tick() {
  const turn_mark mark{*turns_};
  ticking_ = false;
  if (retiring_ && !installing_) return on_retire();
  if (resting_)
    core_->repeat_read_round();
  else
    tick_core();
  cut_log(false);
  follow_snapshots();
  turn();
  if (!stopped_) wake_courier(true);
  if (!stopped_) scrub_bodies();
  if (!stopped_) verify_bodies();
  if (!stopped_) give_back_room();
  if (!stopped_) watch_checksums();
  if (!stopped_) commit_at_tick();
  rest_if_agreed();
  tick_while_needed();
}

void replica_turns::tick_core() {
  arm_tick();
  watch_disk();
  if (installing_) DUNLIN_REACHED("partition.tick_without_a_state");
  core_->let_newcomers_in(machine_ != nullptr);
  core_->let_lease(options_.read_lease && machine_);
  core_->let_rest(is_fit_to_rest());
  follow_order();
  // Who cannot store a vote had better not ask for any: the others would wait for it.
  if (core_->leads() || !disk_.is_silent()) core_->tick();
  // A leader that steps down for want of a quorum may have nothing else to do.
  if (options_.observer && !core_->has_ready()) options_.observer(*core_, {});
  if (now() - room_looked_for_ >= options_.room_interval)
    look_for_room();
  else if (disk_fullness_ != fullness::ample)
    disk_fullness_ = options_.disk_fullness();
}

void replica_turns::on_step_aside(const node_id& successor) {
  if (core_->leads()) wake();
  core_->step_aside(successor);
  turn();
}

void replica_turns::on_link_lost(const node_id& peer) {
  if (core_->leader() != peer || disk_.is_silent()) return;
  wake();
  core_->suspect_leader();
  turn();
}

void replica_turns::turn() {
  try {
    do {
      while (!stopped_ && core_->has_ready())
        perform(core_->take_ready());
      follow_leases();
    } while (!stopped_ && core_->has_ready());
  } catch (const store_error& error) {
    return on_store_error("apply", error);
  }
  if (stopped_) return;
  follow_role();
  follow_voters();
  tell_leader();
}

void replica_turns::perform(raft::ready work) {
  if (options_.observer) options_.observer(*core_, work);
  follow_term();
  store(work);
  for (const auto& m : work.messages)
    if (const auto& to = peer(m.to)) {
      auto encoded = raft::encode(m, options_.id);
      encoded.set_fullness(static_cast<std::uint32_t>(disk_fullness_));
      self_->send(to, std::move(encoded));
    }
  apply_all(work);
  answer_reads(work);
  offer_rows();
  wake_courier();
  if (work.fetch) fetch(work);
}

void replica_turns::store(raft::ready& work) {
  if (work.token == 0) return;
  if (work.reset) {
    unstored_.forget(*work.reset, work.forgets_rest);
    reset_token_ = work.token;
  }
  const auto& step = unstored_.add(
      {self_, seat(), work.token, std::move(work.hard), work.reset, std::move(work.entries)});
  if (!unstored_.blocked()) self_->send(options_.writer, step);
}

void replica_turns::tell_leader() {
  const auto term = core_->term();
  if (!options_.leader_known || core_->leader().empty() || term == told_term_) return;
  told_term_ = term;  // a term has one leader at most
  options_.leader_known(core_->leader(), term);
}

v1::ReplicaStatus replica_turns::status() {
  const turn_mark mark{*turns_};
  v1::ReplicaStatus now;
  now.set_resting(resting_);
  now.set_partition(options_.id);
  switch (core_->current_role()) {
    case raft::role::leader: now.set_role("leader"); break;
    case raft::role::follower: now.set_role("follower"); break;
    case raft::role::pre_candidate:
    case raft::role::candidate: now.set_role("candidate"); break;
  }
  const auto learner = !core_->is_member() || core_->lacks_state() || checkpointed_ < configured_;
  if (core_->current_role() == raft::role::follower && lag_.is_behind(this->now(), core_->commit()))
    now.set_role("catching up");
  if (learner && !core_->leads()) now.set_role("learner");
  if (installing_ || core_->wanted()) now.set_role("catching up");
  if (core_->lacks_state()) now.set_role("damaged");
  now.set_release(options_.release);
  now.set_learner(learner);
  now.set_known_commit(core_->known_commit());
  now.set_leader(core_->leader());
  now.set_term(core_->term());
  now.set_commit(core_->commit());
  now.set_applied(core_->applied());
  now.set_last_index(core_->last_index());
  now.set_last_term(core_->last_term());
  now.set_life(core_->life());
  *now.mutable_configuration() = raft::to_message(core_->in_force());
  if (machine_) now.set_tick(machine_->tick());
  if (machine_) machine_->describe(now);  // for the leader, as is the next
  now.set_clock_ms(options_.clock->now_ms());
  own_clock_.observe(*options_.clock, this->now());
  for (const auto& voter : core_->voters())
    now.add_members(voter);
  now.set_first_hash(options_.first_hash);
  now.set_last_hash(options_.last_hash);
  describe_for_steward(now);
  return now;
}

}  // namespace dunlin
