#include "actors/partition/rest/heartbeat_merger.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <utility>
#include <vector>

namespace dunlin::rest {

namespace {

using merger_shell = merger_actor::extend<caf::reacts_to<caf::tick_atom>>;

constexpr std::chrono::milliseconds room_look_interval{1000};

/// A question gets its answer at this tick at the latest, without the partitions that are silent.
constexpr int question_ticks_max = 3;

struct open_question {
  caf::typed_response_promise<Resting> promise;
  raft::lease_time asked{};
  int ticks = 0;
};

struct merger_state {
  merger_options options;
  std::vector<open_question> questions;
  gauge* leaders = nullptr;
  gauge* followers = nullptr;
  std::chrono::milliseconds room_look_at{};
  static inline const char* name = "heartbeat_merger";
};
using merger_pointer = merger_shell::stateful_pointer<merger_state>;

void send_heartbeat(merger_pointer self, const node_id& to, const heartbeat& beat) {
  const auto& options = self->state.options;
  MergedHeartbeat message;
  message.set_from(options.self);
  message.set_incarnation(options.incarnation);
  message.set_lease_from_us(beat.lease_from.count());
  message.set_needs_no_promise(!options.read_lease);
  for (const auto& [partition, term] : beat.partitions) {
    message.add_partitions(partition);
    message.add_terms(term);
  }
  if (const auto peer = options.peer(to)) self->send(peer, std::move(message));
}

Resting to_resting(const std::vector<std::pair<partition_id, std::uint64_t>>& ticks) {
  Resting reply;
  for (const auto& [partition, tick] : ticks) {
    reply.add_partitions(partition);
    reply.add_ticks(tick);
  }
  return reply;
}

void answer_questions(merger_pointer self) {
  auto& state = self->state;
  for (auto& one : std::exchange(state.questions, {})) {
    const auto found = state.options.board->confirmed_after(one.asked);
    if (found.is_complete || one.ticks >= question_ticks_max)
      one.promise.deliver(to_resting(found.ticks));
    else
      state.questions.push_back(std::move(one));
  }
}

caf::result<Resting> ask_for_resting(merger_pointer self) {
  const auto& options = self->state.options;
  if (options.read_lease) return to_resting(options.board->leased());
  auto promise = self->make_response_promise<Resting>();
  self->state.questions.push_back({promise, options.board->now()});
  answer_questions(self);
  return promise;
}

// The ticks are aligned with those of the replicas, so that their messages share frames.
void tick_board(merger_pointer self) {
  auto& state = self->state;
  const auto& options = state.options;
  const auto now =
      std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now().time_since_epoch());
  self->delayed_send(self, options.heartbeat - now % options.heartbeat, caf::tick_atom_v);
  for (const auto& [to, beat] : options.board->tick())
    send_heartbeat(self, to, beat);
  for (auto& one : state.questions)
    ++one.ticks;
  answer_questions(self);
  const auto resting = options.board->count();
  state.leaders->set(static_cast<double>(resting.leaders));
  state.followers->set(static_cast<double>(resting.followers));
  if (!options.has_room || resting.leaders + resting.followers == 0 || now < state.room_look_at)
    return;
  state.room_look_at = now + room_look_interval;
  if (!options.has_room()) options.board->wake_all();
}

void answer_heartbeat(merger_pointer self, const MergedHeartbeat& said) {
  const auto& options = self->state.options;
  const auto peer = options.peer(said.from());
  if (!peer || said.partitions_size() != said.terms_size()) return;
  heartbeat beat{raft::lease_time{said.lease_from_us()}, {}, said.needs_no_promise()};
  beat.partitions.reserve(static_cast<std::size_t>(said.partitions_size()));
  for (int i = 0; i < said.partitions_size(); ++i)
    beat.partitions.emplace_back(said.partitions(i), said.terms(i));
  const auto answer = options.board->on_heartbeat(said.from(), beat);
  MergedHeartbeatReply reply;
  reply.set_from(options.self);
  reply.set_incarnation(said.incarnation());
  reply.set_lease_from_us(said.lease_from_us());
  reply.set_promise_us(answer.promise.count());
  reply.mutable_refused()->Assign(answer.refused.begin(), answer.refused.end());
  self->send(peer, std::move(reply));
}

merger_shell::behavior_type merger(merger_pointer self, merger_options options) {
  const auto gauge_of = [&](const char* role) {
    return &options.counts->gauge("dunlin_partition_resting_replicas",
                                  "Replicas of this node whose partitions rest", {{"role", role}});
  };
  self->state.leaders = gauge_of("leader");
  self->state.followers = gauge_of("follower");
  self->state.options = std::move(options);
  tick_board(self);
  return {
      [self](const MergedHeartbeat& said) { answer_heartbeat(self, said); },
      [self](const MergedHeartbeatReply& said) {
        const auto& own = self->state.options;
        if (said.incarnation() != own.incarnation) return;
        own.board->on_reply(said.from(), {raft::lease_time{said.lease_from_us()},
                                          raft::lease_time{said.promise_us()},
                                          {said.refused().begin(), said.refused().end()}});
        answer_questions(self);
      },
      [self](const GetResting&) { return ask_for_resting(self); },
      [self](caf::tick_atom) { tick_board(self); },
  };
}

}  // namespace

merger_actor spawn_merger(caf::actor_system& system, merger_options options) {
  return system.spawn(merger, std::move(options));
}

}  // namespace dunlin::rest
