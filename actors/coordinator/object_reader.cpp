#include "actors/coordinator/coordinator.hpp"

#include "actors/coordinator/class_reads.hpp"
#include "actors/coordinator/page_hop.hpp"
#include "messages/bucket_hash.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"
#include "runtime/ask_for_page.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin {

using self_pointer = object_reader_service::stateful_pointer<object_reader_state>;
using core = read_core;

static const coordinator_options& options_of(self_pointer self) {
  return self->state.context->options;
}

static std::string page_of(self_pointer self, const segment& what) {
  return page_at(self->state.core->run(what.run).first_page, what.page);
}

/// Hands the outcome of one try to the core.
static auto answer_of(self_pointer self, const core::fetch& wish, std::chrono::nanoseconds began) {
  return [self, sequence = wish.sequence, attempt = wish.attempt, node = wish.node,
          began](result<byte_chain> outcome) {
    add_page_hop(self, "read", node, sequence - 1, began, outcome ? ec{} : outcome.error());
    if (!outcome)
      log::debug("coordinator.read_failed_over",
                 {{"peer", node}, {"error", to_string(outcome.error())}});
    perform_all(self, self->state.core->on_fetched(sequence, attempt, std::move(outcome)));
  };
}

static exchange_page exchange_for(self_pointer self, const core::fetch& wish) {
  exchange_page message{wish.node, {}, options_of(self).read_timeout};
  auto& head = message.transfer.head;
  head.set_page(page_of(self, wish.what));
  head.set_offset(wish.what.offset);
  head.set_length(wish.what.length);
  auto& hint = *head.mutable_hint() = self->state.hint;
  hint.set_position(hint.position() + wish.what.planned);
  hint.set_insists(wish.insists);
  head.set_reader_verifies(!hint.background());
  return message;
}

static void ask_another_later(self_pointer self, const core::fetch& wish,
                              std::chrono::nanoseconds began, std::chrono::milliseconds delay) {
  call_later(self, delay, [self, wish, began] {
    if (!self->state.core->waits_for(wish.sequence, wish.attempt)) return;
    const auto now = hop_time(self);
    const auto more = self->state.pace().delay_of_second_request(now - began, now);
    if (more.count() > 0) return ask_another_later(self, wish, began, more);
    perform_all(self, self->state.core->on_slow(wish.sequence, wish.attempt));
  });
}

static void perform(self_pointer self, const core::fetch& wish) {
  const auto began = hop_time(self);
  const auto answer = answer_of(self, wish, began);
  const auto set = self->state.core->run(wish.what.run).replica_set;
  if (classes::is_coded(set)) return read_stripe(self, self->state, wish.what, answer);
  if (classes::is_external(set)) return read_from_store(self, self->state, wish.what, answer);
  const auto& parts = self->state.context->parts;
  if (parts.at_hand && !self->state.hint.background() && wish.node == options_of(self).self)
    if (const auto bytes =
            parts.at_hand(page_of(self, wish.what), wish.what.offset, wish.what.length))
      return answer(byte_chain(bytes));
  if (!parts.storage_at(wish.node)) return answer(ec::unavailable);
  if (wish.has_spare) ask_another_later(self, wish, began, self->state.pace().patience());
  ask_for_page(
      self, parts.link, set, exchange_for(self, wish),
      [self, answer, began, from = wish.node](const page_answer& page) {
        const auto now = hop_time(self);
        self->state.pace().note_duration(now - began);
        self->state.pace().note_answer(from, self->state.hint.stream(), began, now);
        answer(byte_chain(page.body));
      },
      [answer](const caf::error& error) { answer(code_of(error)); });
}

static void perform(self_pointer self, const core::overtaken& slow) {
  auto& pace = self->state.pace();
  const auto now = hop_time(self);
  if (!pace.orders_reads(slow.node, self->state.hint.stream(), now)) pace.note_slow(slow.node, now);
  if (const auto& counts = self->state.context->parts.counts)
    counts
        ->counter("dunlin_coordinator_overtaken_reads_total",
                  "Reads of a copy that a second request to another node has overtaken.")
        .add();
}

static void perform(self_pointer self, const core::deliver& what) {
  auto promise = std::exchange(self->state.waiting, std::nullopt);
  if (promise)
    promise->deliver(self->state.takes_chain ? object_bytes{nullptr, what.bytes}
                                             : object_bytes{what.bytes.joined()});
  if (what.bytes.empty()) self->quit();
}

static void perform(self_pointer self, const core::failed& what) {
  log::warn("coordinator.read_failed",
            {{"trace", self->state.trace_id}, {"error", to_string(what.why)}});
  auto promise = std::exchange(self->state.waiting, std::nullopt);
  if (promise) promise->deliver(make_error(what.why, "no replica has the page"));
  self->quit();
}

static void perform(self_pointer self, const core::repair& wish) {
  const auto page = page_of(self, wish.what);
  log::info("coordinator.replica_reported", {{"peer", wish.node}, {"page", page_text(page)}});
  const auto node = self->state.context->parts.storage_at(wish.node);
  if (!node) return;
  v1::RepairPages message;
  message.set_replica_set(self->state.core->run(wish.what.run).replica_set);
  message.mutable_range()->set_first_page(page);
  message.mutable_range()->set_pages(1);
  message.set_source(wish.source);
  // At best effort: the next read reports it again.
  ask(
      self, node, options_of(self).control_timeout, std::move(message),
      [](const v1::RepairPagesReply&) {}, [](const caf::error&) {});
}

static v1::ReadHint hint_for(const open_read& wish) {
  auto hint = wish.hint;
  if (hint.stream() != 0 || wish.layout.runs().empty()) return hint;
  hint.set_stream(bucket_hash(wish.layout.runs(0).first_page()));
  hint.set_position(wish.offset);
  for (const auto& run : wish.layout.runs())
    hint.set_size(hint.size() + run.length());
  return hint;
}

object_reader_service::behavior_type object_reader(self_pointer self, shared_context context,
                                                   std::vector<resolved_run> runs, open_read wish) {
  self->state.effects.start([self](auto&& effect) { perform(self, std::move(effect)); });
  auto& state = self->state;
  auto order = [self, context](const resolved_run& of,
                               const std::map<node_id, std::uint32_t>& failures) {
    if (classes::kind_of(of.replica_set) != classes::set_kind::copies) return of.nodes;
    // A download may last longer than its set stays where it was.
    const auto moved = context->newer_set(of.replica_set);
    return reading_order(moved ? maps::sources(*moved) : of.nodes, context->options.self,
                         context->up(), failures, context->parts.random->next(),
                         self->state.pace().slow_nodes(hop_time(self)));
  };
  auto limits = context->options.reading;
  // A stripe is as slow as its slowest node, so more of them are fetched ahead.
  const auto is_usual_stripe = [&](const resolved_run& run) {
    return classes::is_coded(run.replica_set) &&
           run.page_bytes <= context->options.writing.page_bytes;
  };
  if (std::ranges::all_of(runs, is_usual_stripe)) limits.ahead_max *= 2;
  state.core.emplace(limits, read_plan(std::move(runs), wish.offset, wish.length),
                     std::move(order));
  state.hint = hint_for(wish);
  state.context = std::move(context);
  state.trace_id = std::move(wish.trace_id);
  state.heard = self->clock().now().time_since_epoch();
  self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
  self->delayed_send(self, options_of(self).idle_look, caf::tick_atom::value);
  return {
      [self](const next_bytes& wish) -> caf::result<object_bytes> {
        auto& state = self->state;
        state.heard = self->clock().now().time_since_epoch();
        if (state.waiting) return make_error(ec::invalid_argument, "one wish at a time");
        if (!state.monitoring && self->current_sender()) {
          self->monitor(caf::actor_cast<caf::actor>(self->current_sender()));
          state.monitoring = true;
        }
        auto promise = self->make_response_promise<object_bytes>();
        state.waiting = promise;
        state.takes_chain = wish.takes_chain;
        perform_all(self, state.core->on_want(wish.size));
        return promise;
      },
      [self](caf::tick_atom) {
        const auto& state = self->state;
        const auto silent = self->clock().now().time_since_epoch() - state.heard;
        const auto most = state.monitoring ? options_of(self).reader_idle : options_of(self).idle;
        if (!state.waiting && silent >= most) return self->quit();
        self->delayed_send(self, options_of(self).idle_look, caf::tick_atom::value);
      },
  };
}

}  // namespace dunlin
