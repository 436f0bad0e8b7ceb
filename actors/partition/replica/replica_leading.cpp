// What a replica does for clients while it leads: it keeps a leader, proposes and answers.
#include "actors/partition/replica/replica_turns.hpp"

#include "actors/partition/rest/rest_board.hpp"
#include "messages/error.hpp"
#include "messages/replication/rules.hpp"
#include "runtime/observe/log.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

void replica_turns::follow_role() {
  // A leader with a damaged state still recalls its leases, so that it can hand over at once.
  if (!core_->leads() || led_term_ != core_->term()) stop_lending();
  const auto leads = core_->leads() && !core_->lacks_state();
  if (leader_ && (!leads || led_term_ != core_->term())) {
    log::info("partition.leadership_lost", {{"partition", options_.id}, {"term", led_term_}});
    self_->send(leader_,
                leadership_lost{core_->leads() ? core_->transfer_target() : core_->leader()});
    leader_ = nullptr;
    // A follower would answer them with changes whose leases nobody has recalled.
    reads_.fail_all(not_leader());
    stop_announcing();
    proposals_.clear();
    forget_comers();
  }
  // Elected while its state is being replaced, it takes office in the turn after that.
  if (!leads || leader_ || installing_) return;
  led_term_ = core_->term();
  events_told_.clear();
  step_aside_next_ = now() + step_aside_wait_;
  log::info("partition.leader_elected", {{"partition", options_.id}, {"term", led_term_}});
  leader_options options;
  options.partition = options_.id;
  options.term = led_term_;
  options.replica = self_;
  options.clock = options_.clock;
  options.own_clock = own_clock_;
  options.limits.bytes_max = options_.entry_bytes_max;
  options.client_lifetime = options_.client_lifetime;
  options.self = options_.self;
  options.peers = peers_of(led_voters_ = core_->voters());
  options.board = options_.board;
  if (options_.rest)
    options.stretch = [board = options_.rest, id = options_.id] { return board->stretch(id); };
  if (options_.compare_interval.count() > 0) options.comparing.interval = options_.compare_interval;
  options.comparing.bytes_max =
      std::min<std::size_t>(options.comparing.bytes_max, options_.entry_bytes_max / 2);
  leader_ = self_->spawn<caf::linked>(partition_leader, std::move(options));
  start_announcing();
  start_lending();
  if (options_.took_office) options_.took_office(leader_, announcer_);
}

void replica_turns::wake_courier(bool repeats) {
  if (!leader_ || !machine_ || !options_.events_waiting) return;
  for (const auto& one : machine_->backlogs())
    if (std::exchange(events_told_[one.target()], one.added()) != one.added() ||
        (repeats && one.rows() > 0))
      options_.events_waiting(partition_replica_actor(self_), one.target());
}

bool replica_turns::is_held(std::string_view bucket_id) const {
  if (!options_.holds || options_.holds->is_clear() || bucket_id.empty()) return false;
  if (const auto known = options_.holds->is_held(bucket_id)) return *known;
  try {
    return !machine_ || machine_->applied_term() != core_->term() ||
           machine_->has_standby(bucket_id);
  } catch (const store_error&) {
    return true;
  }
}

static caf::error standby_unheard() {
  return make_error(ec::unavailable, "the standby may have taken over");
}

caf::result<v1::CommandReply> replica_turns::on_command(v1::PartitionCommand&& wish) {
  if (!leader_) return not_leader();
  wake();
  if (is_held(replication::bucket_written_by(wish.command()))) return standby_unheard();
  if (auto refusal = refusal_for_pace(wish.command())) return refusal;
  if (auto refusal = refusal_for_space(wish.command())) return refusal;
  // Its sender writes pages instead, for which other disks may have room.
  if (!take_room_for_body(wish.command()))
    return leader_ ? make_error(ec::unsupported, "no room for small bodies") : not_leader();
  requests_.add(wish.command());
  return self_->delegate(leader_, std::move(wish));
}

void replica_turns::on_propose(const propose_round& wish) {
  auto refuse = [&](ec reason) {
    // A leader of an older term is being told that it is over, which answers its requests.
    if (leader_ && wish.term == led_term_) self_->send(leader_, round_refused{wish.round, reason});
  };
  if (wish.term != core_->term()) return refuse(ec::not_leader);
  if (!wish.only_for.empty() && !is_read_only_by(wish.only_for)) return refuse(ec::unavailable);
  wake();
  const auto at = core_->propose(wish.batch);
  if (!at) return refuse(at.error());
  pace_.on_written(wish.batch->size());
  proposals_[at->index] = {at->term, wish.round};
  turn();
}

void replica_turns::answer_applied(const raft::entry& e, std::vector<v1::CommandReply> replies) {
  const auto found = proposals_.find(e.index);
  if (found == proposals_.end()) return;
  const auto ours = found->second;
  proposals_.erase(found);
  // Another term's entry in its place: the leader of that term has been told that it is over.
  if (leader_ && ours.term == e.term && ours.term == led_term_)
    send_after_recalls(leader_, round_applied{ours.round, std::move(replies)});
}

caf::result<v1::QueryReply> replica_turns::on_query(const v1::PartitionQuery& wish) {
  const turn_mark mark{*turns_};
  if (wish.has_get_body() || wish.of_replica()) {
    auto reply = look_up(wish);
    if (!reply) return make_error(reply.error());
    return std::move(*reply);
  }
  if (wish.has_renew_leases()) return renew_leases(wish);
  if (core_->leads() && is_held(replication::bucket_read_by(wish))) return standby_unheard();
  const raft::voter_term asker{wish.asker().node(), wish.asker().term(), wish.asker().life()};
  if (resting_ && core_->leads() && !core_->is_confirmed_by(asker) && !core_->has_lease()) {
    core_->take_leases(options_.rest->account(options_.id));
    // The followers would leave their boards for each round, and clients may ask for many.
    if (!core_->has_lease() && (options_.read_lease || is_of_a_client(wish))) wake();
  }
  const auto id = core_->read(asker);
  if (!id)
    return id.error() == ec::not_leader ? not_leader() : make_error(id.error(), core_->leader());
  auto promise = self_->make_response_promise<v1::QueryReply>();
  reads_.add(*id, {promise, wish});
  turn();
  if (resting_ && !stopped_ && core_->has_open_reads()) arm_tick();
  return promise;
}

void replica_turns::answer_reads(const raft::ready& work) {
  for (const auto id : work.reads_failed)
    reads_.fail(id, not_leader());
  for (const auto& done : work.reads)
    reads_.on_confirmed(done.id, done.index);
  while (auto one = reads_.take_due(core_->applied()))
    try {
      answer(*one);
    } catch (const store_error& error) {
      on_store_error("read", error);
      one->promise.deliver(stopped_ ? make_error(ec::stopping) : not_leader());
    }
}

void replica_turns::answer(waiting_reads::read& one) {
  if (!is_raised()) {
    one.promise.deliver(make_error(ec::unavailable, "its leader is raising the release"));
    return;
  }
  if (is_of_a_client(one.query)) requests_.add(one.query);
  if (options_.looked_up) options_.looked_up(one.query);
  if (one.query.weigh().by_use()) {
    one.promise.deliver(machine_->weigh(requests_.items()));
    return;
  }
  auto reply = one.query.has_get_change_age() ? change_age(one.query.get_change_age())
                                              : answer_with_lease(one.query);
  if (reply.status() == v1::CommandReply::BODY_DAMAGED)
    return mend_and_answer(reply.damaged_row(), std::move(one));
  // A map from before layouts were kept does not say who votes here.
  if (reply.cluster_map().epoch() > 0 && reply.cluster_map().root_nodes_size() == 0)
    reply.mutable_cluster_map()->mutable_root_nodes()->Assign(options_.voters.begin(),
                                                              options_.voters.end());
  deliver_after_recalls(std::move(one.promise), std::move(reply));
}

}  // namespace dunlin
