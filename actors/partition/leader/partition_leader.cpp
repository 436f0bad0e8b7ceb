#include "actors/partition/leader/partition_leader.hpp"

#include "actors/partition/leader/leader_duties.hpp"
#include "actors/partition/machine/partition_machine.hpp"
#include "messages/error.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

using self_pointer = partition_leader_actor::stateful_pointer<partition_leader_state>;
using state_t = partition_leader_state;

using duties::now;

static state_t::request take(state_t& state, leader_desk::request_id id) {
  auto node = state.requests.extract(id);
  DUNLIN_ASSERT(!node.empty());
  return std::move(node.mapped());
}

static void fail(state_t& state, const leader_desk::requests& ids, ec reason,
                 const std::string& detail = {}) {
  for (const auto id : ids)
    if (auto one = take(state, id); one.promise.pending())
      one.promise.deliver(make_error(reason, detail));
}

static void fail(state_t& state, const leader_desk::ending& ended, ec unsent,
                 const std::string& leader) {
  if (!ended.in_flight.empty()) DUNLIN_REACHED("leader.ended_with_rounds_in_flight");
  fail(state, ended.unsent, unsent, leader);
  fail(state, ended.in_flight, ec::timed_out, leader);
}

// What the batch's own fields and the frame of one command in it take, at most; together with the
// whole batch within bytes_max for every command alone.
static constexpr std::size_t frame_bytes = 64;

static result<void> add(self_pointer self, caf::typed_response_promise<v1::CommandReply> promise,
                        v1::Command command) {
  auto& state = self->state;
  v1::CommandBatch alone;
  *alone.add_commands() = std::move(command);
  auto bytes = alone.SerializeAsString();
  // Protobuf writes text that is not UTF-8 but does not read it: such a command would make the
  // whole entry unreadable everywhere.
  if (!alone.ParseFromString(bytes)) return ec::invalid_argument;
  const auto id = ++state.last_request;
  if (auto taken = state.desk.add(id, bytes.size() + frame_bytes, now(self)); !taken) return taken;
  state.requests.emplace(id, state_t::request{std::move(promise), std::move(bytes)});
  // Mailboxes are first in, first out: what is already here joins the round.
  if (!std::exchange(state.flush_sent, true)) self->send(self, caf::flush_atom_v);
  return {};
}

/// What every batch says besides its commands.
static v1::CommandBatch new_batch(self_pointer self) {
  auto batch = duties::stamped_batch(self);
  batch.set_announced_through(self->state.announced_through);
  return batch;
}

static void send_round(self_pointer self, leader_desk::round_id id, buffer batch) {
  auto& state = self->state;
  state.announced_told = state.announced_through;
  state.trim_next = now(self) + state.options.trim_interval;
  self->send(state.options.replica, propose_round{state.options.term, id, std::move(batch)});
}

/// Protobuf reads a concatenation of messages as one that has the commands of all.
static void propose(self_pointer self, const leader_desk::round& round) {
  auto& requests = self->state.requests;
  auto bytes = new_batch(self).SerializeAsString();
  auto size = bytes.size();
  for (const auto id : round.members)
    size += requests.at(id).batch.size();
  bytes.reserve(size);
  for (const auto id : round.members)
    bytes += std::exchange(requests.at(id).batch, {});
  send_round(self, round.id, std::make_shared<const std::string>(std::move(bytes)));
}

static void flush(self_pointer self) {
  self->state.flush_sent = false;
  while (duties::may_propose(self)) {
    const auto round = self->state.desk.next_round();
    if (round.members.empty()) return;
    propose(self, round);
  }
}

static void applied(self_pointer self, const round_applied& done) {
  auto& state = self->state;
  if (done.round == duties::own_round) {
    duties::on_applied(self, done.replies);
    duties::raise_release_if_due(self);
    return flush(self);
  }
  const auto members = state.desk.finish(done.round);
  if (members.size() != done.replies.size()) {
    fail(state, members, ec::bad_message);
  } else {
    for (std::size_t i = 0; i < members.size(); ++i)
      if (auto one = take(state, members[i]); one.promise.pending())
        one.promise.deliver(done.replies[i]);
  }
  duties::restore_when_alone(self);
  flush(self);
}

/// Nobody has asked for anything in a while: a batch of no commands takes the announced rows away,
/// and tells the time. It belongs to no round of the desk, whose numbers begin at 1.
static void send_empty_round(self_pointer self) {
  const auto& state = self->state;
  const auto is_due =
      state.announced_through != state.announced_told || duties::is_log_time_stale(self);
  if (!is_due || now(self) < state.trim_next) return;
  if (!duties::may_propose(self)) return;
  send_round(self, 0, std::make_shared<const std::string>(new_batch(self).SerializeAsString()));
}

/// The duties of an idle leader wait for the next look.
static void skip_look(state_t& state) {
  const auto span = state.options.look_interval;
  state.expire_next += span;
  state.group.ask_next += span;
  state.group.comparing.postpone(span);
}

static void look(self_pointer self) {
  auto& state = self->state;
  const auto& options = state.options;
  const auto stretch = options.stretch ? options.stretch() : 1;
  // Idle leaders look at the same moment, so that one wake-up of a thread serves them all.
  const auto early = stretch > 1 ? now(self) % options.look_interval : leader_desk::time{};
  self->delayed_send(self, options.look_interval - early, caf::tick_atom_v);
  if (++state.looks_skipped < stretch) return skip_look(state);
  state.looks_skipped = 0;
  fail(state, state.desk.expire(now(self) - options.answer_timeout), ec::overloaded, {});
  send_empty_round(self);
  duties::look(self, [self] { flush(self); });
  if (now(self) < state.expire_next) return;
  state.expire_next = now(self) + options.client_lifetime / 4;
  v1::Command expire;
  expire.mutable_expire_clients()->set_unheard_for_ms(options.client_lifetime.count());
  // Too much else waits: at the next look after the next interval.
  (void)add(self, {}, std::move(expire));
}

/// The term is over: who waits is told now, since a broken promise tells nobody.
static void close(self_pointer self, ec unsent, const std::string& leader) {
  fail(self->state, self->state.desk.close(), unsent, leader);
  duties::end(self);
}

static v1::Command with_cause(v1::PartitionCommand& wish) {
  auto command = std::move(*wish.mutable_command());
  command.clear_cause();
  if (wish.has_cause()) {
    *command.mutable_cause() = wish.cause();
    command.mutable_cause()->DiscardUnknownFields();
  }
  return command;
}

static v1::LeaderStatus status_of(const partition_leader_state& state) {
  v1::LeaderStatus status;
  status.set_partition(state.options.partition);
  status.set_term(state.options.term);
  status.set_commands_waiting(state.desk.size());
  status.set_rounds_in_flight(state.desk.in_flight());
  status.set_announced_through(state.announced_through);
  status.set_agreed_release(state.group.agreed);
  return status;
}

partition_leader_actor::behavior_type partition_leader(self_pointer self, leader_options options) {
  self->state.options = std::move(options);
  self->state.desk = leader_desk{self->state.options.limits};
  self->state.expire_next = now(self) + self->state.options.client_lifetime;
  self->delayed_send(self, self->state.options.look_interval, caf::tick_atom_v);
  duties::begin(self, [self] { flush(self); });
  self->set_exit_handler([self](const caf::exit_msg& end) {
    close(self, ec::stopping, {});
    self->quit(end.reason);
  });
  return {
      [self](v1::PartitionCommand& wish) -> caf::result<v1::CommandReply> {
        if (duties::may_take_soon(self, wish.command())) return make_error(ec::unavailable);
        if (const auto why = duties::objection(self, wish.command()); !why.empty())
          return make_error(ec::unsupported, why);
        auto promise = self->make_response_promise<v1::CommandReply>();
        if (const auto taken = add(self, promise, with_cause(wish)); !taken)
          promise.deliver(make_error(taken.error()));
        return promise;
      },
      [self](const round_refused& no) {
        DUNLIN_REACHED("leader.round_refused");
        if (no.round == duties::own_round) duties::on_refused(self);
        fail(self->state, self->state.desk.finish(no.round), no.reason);
        self->state.announced_told = 0;  // it may have been this one that told it
        flush(self);
      },
      [self](const round_applied& done) { applied(self, done); },
      [self](const leadership_lost& to) {
        close(self, ec::not_leader, to.leader);
        self->quit();
      },
      [self](const rows_announced& done) { self->state.announced_through = done.through; },
      [self](const voters_changed& now) { duties::take_peers(self, now.peers); },
      [self](const v1::GetLeaderStatus&) { return status_of(self->state); },
      [self](caf::flush_atom) { flush(self); },
      [self](caf::tick_atom) { look(self); },
  };
}

}  // namespace dunlin
