#include "actors/coordinator/coordinator.hpp"

#include "actors/coordinator/page_hop.hpp"
#include "messages/classes/protocol.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"
#include "runtime/coding/stripe_fetch.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin {

using self_pointer = object_writer_service::stateful_pointer<object_writer_state>;
using core = write_core;

static constexpr auto ticket_lifetime = std::chrono::minutes(10);
static constexpr auto reservation_renewal = std::chrono::seconds(2);
static constexpr auto overload_pause_min = std::chrono::milliseconds(50);

static std::chrono::nanoseconds now(self_pointer self) {
  return self->clock().now().time_since_epoch();
}

static const coordinator_options& options_of(self_pointer self) {
  return self->state.context->options;
}

/// Each node of a coded set writes to a column of its own.
static std::uint32_t set_at(const write_attempt& attempt, std::size_t replica) {
  return attempt.set.id + (classes::is_coded(attempt.set.id) ? replica : 0);
}

static void perform(self_pointer self, const core::place& wish) {
  auto& state = self->state;
  const auto& context = *state.context;
  auto up = context.up();
  auto chosen = context.map->place(state.placement, state.plan, state.core->received(), up,
                                   wish.excluded, context.parts.random->next(),
                                   context.parts.paces->writes.slow_nodes(now(self)));
  if (!chosen) return perform_all(self, state.core->on_no_set());
  const auto replicas = chosen->nodes.size();
  const auto id = chosen->id;
  auto first_page = context.parts.random->bytes(page_id_bytes);
  first_page.replace(classes::device_mark_offset, state.plan.device_mark.size(),
                     state.plan.device_mark);
  state.attempts[state.core->attempt()] = {std::move(*chosen), std::move(first_page),
                                           std::vector<write_permit>(replicas), std::move(up)};
  const auto& map = *context.map->whole;
  const auto code = classes::is_coded(id) ? coding::code_of_set(map, id) : coding::code();
  auto quorum = state.placement.complete() ? replicas : classes::shape_of(map, id).quorum;
  if (code.data > 0 && planted(bug::coded_quorum_of_k)) quorum = code.data;
  perform_all(self, state.core->on_placed(id, replicas, quorum, code));
}

using write_outcome = std::function<void(result<void>)>;

/// Nothing sweeps an external store, so its pages are logged before they are written.
static void reserve_pages(self_pointer self, const core::open_ticket& wish,
                          const write_outcome& answer) {
  if (planted(bug::reservation_ignored)) return answer({});
  auto& attempt = self->state.attempts.at(wish.attempt);
  attempt.reserved = wish;
  auto command = classes::reserving(classes::pages_of_item(
      self->state.item, attempt.set.id, page_at(attempt.first_page, wish.first), wish.pages));
  command.set_timeout_ms(options_of(self).map_timeout.count());
  ask(
      self, self->state.context->parts.map.router, 2 * options_of(self).map_timeout,
      std::move(command),
      [self, wish, answer, began = now(self)](const v1::CommandReply& reply) {
        if (reply.status() != v1::CommandReply::OK) return answer(ec::unavailable);
        self->state.attempts.at(wish.attempt).reserved_at = began;
        answer({});
      },
      [answer](const caf::error& error) { answer(code_of(error)); });
}

static void send_to_store(self_pointer self, const core::send_page& wish,
                          const write_outcome& answer) {
  const auto& attempt = self->state.attempts.at(wish.attempt);
  const auto& context = *self->state.context;
  classes::store_call call{
      .what = classes::store_call::verb::put,
      .in = *classes::find_class(*context.newest_map(), self->state.plan.class_id),
      .page = wish.index,
      .bytes = wish.page.joined()};
  call.runs.emplace_back().set_first_page(attempt.first_page);
  ask(
      self, context.parts.stores, classes::store_timeout, std::move(call),
      [answer](const classes::store_answer& said) {
        answer(said.bytes ? result<void>() : said.bytes.error());
      },
      [answer](const caf::error& error) { answer(code_of(error)); });
}

/// A page that arrived after its reservation had been collected would stay in the store for ever.
static void send_under_reservation(self_pointer self, const core::send_page& wish,
                                   const write_outcome& answer) {
  const auto& attempt = self->state.attempts.at(wish.attempt);
  if (now(self) - attempt.reserved_at < reservation_renewal)
    return send_to_store(self, wish, answer);
  reserve_pages(self, attempt.reserved, [self, wish, answer](result<void> renewed) {
    renewed ? send_to_store(self, wish, answer) : answer(renewed);
  });
}

static void perform(self_pointer self, const core::open_ticket& wish) {
  auto& state = self->state;
  auto& attempt = state.attempts.at(wish.attempt);
  const auto answer = [self, wish, to = attempt.set.nodes[wish.replica],
                       began = now(self)](result<void> outcome) {
    if (!outcome) add_page_hop(self, "write", to, wish.first, began, outcome.error());
    perform_all(self, self->state.core->on_ticket(wish.attempt, wish.replica, outcome));
  };
  if (classes::is_external(attempt.set.id)) return reserve_pages(self, wish, answer);
  const auto& name = attempt.set.nodes[wish.replica];
  auto& permit = attempt.permits[wish.replica] = {};
  // A node that is away is asked for a ticket, because that fails at once.
  if (!wish.was_refused && attempt.up.contains(name))
    permit.free_count = state.context->parts.frees->of(name);
  if (permit.free_count) return answer({});
  const auto node = state.context->parts.storage_at(name);
  if (!node) return answer(ec::unavailable);
  v1::OpenTransfer message;
  message.set_operation(v1::OpenTransfer::WRITE);
  message.set_first_page(page_at(attempt.first_page, wish.first));
  message.set_pages(wish.pages);
  *message.mutable_item() = state.item;
  message.set_replica_set(set_at(attempt, wish.replica));
  message.set_trace_id(state.trace_id);
  message.set_lifetime_ms(std::chrono::milliseconds(ticket_lifetime).count());
  ask(
      self, node, options_of(self).control_timeout, std::move(message),
      [self, wish, answer, name](const v1::Ticket& ticket) {
        self->state.attempts.at(wish.attempt).permits[wish.replica].ticket = ticket.secret();
        if (ticket.has_free_count())
          self->state.context->parts.frees->note(name, ticket.free_count());
        answer(result<void>());
      },
      [answer](const caf::error& error) { answer(code_of(error)); });
}

static void note_pace(self_pointer self, const node_id& node, std::chrono::nanoseconds began) {
  auto& pace = self->state.context->parts.paces->writes;
  if (now(self) - began > pace.patience()) pace.note_slow(node, now(self));
  pace.note_duration(now(self) - began);
}

static exchange_page transfer_of(self_pointer self, const core::send_page& wish) {
  const auto& attempt = self->state.attempts.at(wish.attempt);
  const auto& permit = attempt.permits[wish.replica];
  exchange_page message{attempt.set.nodes[wish.replica], {}, options_of(self).write_timeout};
  auto& head = message.transfer.head;
  head.set_operation(v1::OpenTransfer::WRITE);
  head.set_page(page_at(attempt.first_page, wish.index));
  head.set_crc32c(wish.page.crc32c());
  head.mutable_block_sums()->Add(wish.page.block_sums.begin(), wish.page.block_sums.end());
  head.set_ticket(permit.ticket);
  if (self->state.placement.background()) *head.mutable_hint() = background_hint();
  if (permit.free_count) {
    auto& grant = *head.mutable_grant();
    grant.set_replica_set(set_at(attempt, wish.replica));
    grant.set_first_page(attempt.first_page);
    *grant.mutable_item() = self->state.item;
    *grant.mutable_free_count() = *permit.free_count;
  }
  if (message.node == options_of(self).self) {
    message.transfer.body = wish.page.joined();  // a disk takes one buffer
    return message;
  }
  message.lender = wish.page.lender;
  message.front = wish.page.front;
  message.transfer.body = wish.page.rest;
  return message;
}

static void note_free_count(self_pointer self, const core::send_page& wish,
                            const v1::FreeCount& count) {
  auto& attempt = self->state.attempts.at(wish.attempt);
  self->state.context->parts.frees->note(attempt.set.nodes[wish.replica], count);
  if (auto& own = attempt.permits[wish.replica].free_count) own = count;
}

/// A node whose queue is full is sent the page again, after pauses that double.
static void send_to_node(self_pointer self, const core::send_page& wish,
                         std::chrono::milliseconds pause, const write_outcome& answer) {
  const auto timeout = options_of(self).write_timeout;
  // The link answers by itself within the timeout; a second more tells of a dead link.
  ask(
      self, self->state.context->parts.link, timeout + std::chrono::seconds(1),
      transfer_of(self, wish),
      [self, wish, answer](const page_answer& reply) {
        if (reply.head.has_free_count()) note_free_count(self, wish, reply.head.free_count());
        answer({});
      },
      [self, wish, pause, timeout, answer](const caf::error& error) {
        const auto& node = self->state.attempts.at(wish.attempt).set.nodes[wish.replica];
        auto& pace = self->state.context->parts.paces->writes;
        if (code_of(error) == ec::overloaded && pause > pace.patience())
          pace.note_slow(node, now(self));
        if (code_of(error) == ec::overloaded && 2 * pause < timeout)
          return call_later(self, pause, [self, wish, pause, answer] {
            if (self->state.core->current(wish.attempt, wish.replica))
              send_to_node(self, wish, 2 * pause, answer);
          });
        log::debug("coordinator.replica_failed", {{"peer", node}, {"error", render(error)}});
        // The next writers ask for a ticket, so a full or dead node is sent no pages in vain.
        self->state.context->parts.frees->forget(node);
        answer(code_of(error));
      });
}

static void perform(self_pointer self, const core::send_page& wish) {
  const auto& attempt = self->state.attempts.at(wish.attempt);
  const auto& node = attempt.set.nodes[wish.replica];
  const auto answer = [self, number = wish.attempt, replica = wish.replica, index = wish.index,
                       node, began = now(self)](result<void> outcome) {
    add_page_hop(self, "write", node, index, began, outcome ? ec{} : outcome.error());
    perform_all(self, self->state.core->on_page(number, replica, index, outcome));
  };
  if (classes::is_external(attempt.set.id)) return send_under_reservation(self, wish, answer);
  const auto timed = [self, answer, node, began = now(self)](result<void> outcome) {
    if (outcome || outcome.error() == ec::timed_out) note_pace(self, node, began);
    answer(outcome);
  };
  send_to_node(self, wish, overload_pause_min, timed);
}

static void perform(self_pointer self, core::take_more) {
  auto& room = self->state.room;
  if (room) room->deliver(accepted{});
  room.reset();
}

static void perform(self_pointer self, core::arm_grace) {
  self->delayed_send(self, options_of(self).grace, caf::flush_atom::value);
}

static void perform(self_pointer self, core::arm_linger) {
  self->delayed_send(self, options_of(self).linger, caf::close_atom::value);
}

static void tell_new_nodes(self_pointer self, const v1::PageRun& run);

static void perform(self_pointer self, const core::finished& done) {
  auto& state = self->state;
  v1::Layout layout;
  if (done.length > 0) {
    const auto& attempt = state.attempts.at(state.core->attempt());
    auto& run = *layout.add_runs();
    run.set_replica_set(attempt.set.id);
    run.set_first_page(attempt.first_page);
    run.set_page_bytes(state.plan.page_bytes);
    run.set_length(done.length);
    tell_new_nodes(self, run);
  }
  if (state.finish) state.finish->deliver(std::move(layout));
  state.finish.reset();
}

/// Tells whoever waits; if nobody does, the next who asks.
static void perform(self_pointer self, const core::failed& failed) {
  auto& state = self->state;
  log::warn("coordinator.write_failed",
            {{"trace", state.trace_id}, {"error", to_string(failed.why)}});
  const auto told = state.room || state.finish;
  if (state.room) state.room->deliver(make_error(failed.why, "write quorum"));
  if (state.finish) state.finish->deliver(make_error(failed.why, "write quorum"));
  state.room.reset();
  state.finish.reset();
  if (!told) state.failure = failed.why;
}

/// At best effort: the answer changes nothing, and often nobody is left to hear it.
template <class Reply, class Message>
static void tell(self_pointer self, const storage_node_actor& node, const Message& message) {
  ask(
      self, node, options_of(self).control_timeout, message, [](const Reply&) {},
      [](const caf::error&) {});
}

/// They have joined the set while the object was written, and would learn of it minutes later.
static void tell_new_nodes(self_pointer self, const v1::PageRun& run) {
  const auto& state = self->state;
  const auto map = state.context->newest_map();
  if (map == state.context->map->whole) return;
  const auto& attempt = state.attempts.at(state.core->attempt());
  v1::RepairPages message;
  message.mutable_range()->set_first_page(run.first_page());
  message.mutable_range()->set_pages((run.length() - 1) / run.page_bytes() + 1);
  for (std::size_t replica = 0; const auto& name : classes::nodes_of(*map, run.replica_set())) {
    message.set_replica_set(set_at(attempt, replica++));
    if (maps::has(attempt.set.nodes, name)) continue;
    if (const auto node = state.context->parts.storage_at(name))
      tell<v1::RepairPagesReply>(self, node, message);
  }
}

static void perform(self_pointer self, const core::repair& wish) {
  auto& state = self->state;
  const auto& attempt = state.attempts.at(state.core->attempt());
  const auto& lagging = attempt.set.nodes[wish.replica];
  log::debug("coordinator.replica_left_behind", {{"peer", lagging}, {"pages", wish.pages}});
  const auto node = state.context->parts.storage_at(lagging);
  // A node that cannot be told now asks its peers itself when it comes back (decision 19).
  if (!node || !state.context->up().contains(lagging)) return;
  v1::RepairPages message;
  message.set_replica_set(set_at(attempt, wish.replica));
  message.mutable_range()->set_first_page(page_at(attempt.first_page, wish.first));
  message.mutable_range()->set_pages(wish.pages);
  if (!classes::is_coded(attempt.set.id)) message.set_source(attempt.set.nodes[wish.source]);
  tell<v1::RepairPagesReply>(self, node, message);
}

static void perform(self_pointer self, const core::discard& wish) {
  auto& state = self->state;
  const auto at = state.attempts.find(wish.attempt);
  if (at == state.attempts.end() || classes::is_external(at->second.set.id)) return;
  v1::FreePages message;
  message.set_trace_id(state.trace_id);
  message.add_ranges()->set_first_page(at->second.first_page);
  message.mutable_ranges(0)->set_pages(wish.pages);
  // What a node does not hear of now is found by the collector: no commit names these pages.
  for (const auto& name : at->second.set.nodes)
    if (const auto node = state.context->parts.storage_at(name))
      tell<v1::FreePagesReply>(self, node, message);
}

static void perform(self_pointer self, core::close) {
  self->state.closed = true;
  // An untold failure waits for the next question, or for the idle limit.
  if (!self->state.failure) self->quit();
}

/// Answers true if the request may go on.
static bool hear(self_pointer self) {
  auto& state = self->state;
  state.heard = now(self);
  if (!state.monitoring && self->current_sender()) {
    self->monitor(caf::actor_cast<caf::actor>(self->current_sender()));
    state.monitoring = true;
  }
  if (state.closed) self->quit();
  return !state.closed && !state.room && !state.finish;
}

/// The client has left. An unfinished writer frees its pages, and a finished one still sends them
/// to the replicas that lag. Only the exit reason `kill` ends a writer at once.
static void abandon(self_pointer self) {
  perform_all(self, self->state.core->on_abandoned());
  if (self->state.closed) self->quit();
}

static ec refusal(const object_writer_state& state) {
  if (state.failure) return *state.failure;
  return state.closed ? ec::closed : ec::invalid_argument;
}

static core::limits limits_for(const classes::write_plan& plan, core::limits limits) {
  constexpr std::uint64_t reserved_pages = 16;
  // Without a second large page, nothing would be received while the first is on its way.
  const auto pages = std::max(std::min<std::size_t>(limits.window_bytes / limits.page_bytes, 2),
                              limits.window_bytes / plan.page_bytes);
  limits.page_bytes = plan.page_bytes;
  limits.window_bytes = pages * limits.page_bytes;
  limits.lag_bytes_max = std::max(limits.lag_bytes_max, limits.window_bytes);
  limits.place_from = std::max(plan.coded_from, 1U);
  if (plan.kind == classes::set_kind::external) limits.ticket_pages = reserved_pages;
  return limits;
}

object_writer_service::behavior_type object_writer(self_pointer self, shared_context context,
                                                   open_write wish) {
  self->state.effects.start([self](auto&& effect) { perform(self, std::move(effect)); });
  auto& state = self->state;
  state.placement = std::move(wish.placement);
  state.plan =
      classes::plan_of(*context->map->whole, state.placement, context->options.writing.page_bytes);
  state.core.emplace(limits_for(state.plan, context->options.writing),
                     context->map->whole->write_quorum());
  state.context = std::move(context);
  state.item = std::move(wish.item);
  state.trace_id = std::move(wish.trace_id);
  state.heard = now(self);
  self->set_down_handler([self](const caf::down_msg&) { abandon(self); });
  self->set_exit_handler([self](const caf::exit_msg&) { abandon(self); });
  self->delayed_send(self, options_of(self).idle_look, caf::tick_atom::value);
  return {
      [self](const object_bytes& more) -> caf::result<accepted> {
        if (!hear(self)) return make_error(refusal(self->state), "object writer");
        auto promise = self->make_response_promise<accepted>();
        self->state.room = promise;
        perform_all(self, self->state.core->on_bytes(more.bytes));
        return promise;
      },
      [self](finish_object) -> caf::result<v1::Layout> {
        if (!hear(self)) return make_error(refusal(self->state), "object writer");
        auto promise = self->make_response_promise<v1::Layout>();
        self->state.finish = promise;
        perform_all(self, self->state.core->on_finish());
        return promise;
      },
      [self](caf::flush_atom) { perform_all(self, self->state.core->on_grace()); },
      [self](caf::close_atom) { perform_all(self, self->state.core->on_linger()); },
      [self](caf::tick_atom) {
        auto& state = self->state;
        // Short looks instead of one long timer, which would keep the actor's memory all that time.
        self->delayed_send(self, options_of(self).idle_look, caf::tick_atom::value);
        if (now(self) - state.heard < options_of(self).idle || state.room || state.finish) return;
        abandon(self);
      },
  };
}

}  // namespace dunlin
