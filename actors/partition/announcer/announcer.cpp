#include "actors/partition/announcer/announcer.hpp"

#include "actors/partition/announcer/gathered_updates.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

namespace {

using self_pointer = announcer_actor::stateful_pointer<announcer_state>;
using core = announcer_core;

core::time now(self_pointer self) {
  return std::chrono::duration_cast<core::time>(self->clock().now().time_since_epoch());
}

void fail(self_pointer self, const node_id& queue, std::uint64_t message, const caf::error& why) {
  auto& core = *self->state.core;
  const auto reason = code_of(why);
  if (reason != ec::bad_message && reason != ec::invalid_argument) {
    self->state.figures->on_failed();
    log::debug("announcer.queue_failed", {{"queue", queue}, {"reason", render(why)}});
    return perform_all(self, core.on_failed(now(self), message));
  }
  self->state.figures->on_refused();
  const auto before = core.given_up();
  const auto effects = core.on_refused(now(self), message);
  if (core.given_up() > before)
    log::error("announcer.row_given_up", {{"queue", queue}, {"reason", render(why)}});
  perform_all(self, effects);
}

/// To be called with the queue's error, or with none.
auto announcement_hop(self_pointer self, const core::send& out) {
  return [self, begun = hop{.key = changes_key(self->state.options.partition),
                            .is = hop::kind::announced,
                            .peer = out.queue,
                            .first = out.rows.front(),
                            .last = out.rows.back(),
                            .began = hop_time(self)}](ec error) {
    if (!self->state.options.how.hops) return;
    auto done = begun;
    done.error = error;
    done.ended = hop_time(self);
    self->state.options.how.hops->add(std::move(done));
  };
}

void perform(self_pointer self, const core::send& out) {
  const auto& how = self->state.options.how;
  self->state.figures->on_sent(out.queue, out.rows);
  const auto queue = how.find(out.queue);
  if (!queue) return fail(self, out.queue, out.message, make_error(ec::unavailable));
  gathered_updates gathered;
  for (const auto tick : out.rows)
    for (const auto& change : self->state.rows.at(tick))
      gathered.add(change);
  auto updates = gathered.finish();
  updates.set_time_to_live_ms(how.time_to_live_ms);
  const auto add_hop = announcement_hop(self, out);
  ask(
      self, queue, how.limits.answer_timeout, std::move(updates),
      [self, add_hop, message = out.message](const v1::EnqueueReply&) {
        add_hop({});
        perform_all(self, self->state.core->on_durable(now(self), message));
      },
      [self, add_hop, message = out.message, name = out.queue](const caf::error& why) {
        add_hop(code_of(why));
        fail(self, name, message, why);
      });
}

void perform(self_pointer self, const core::announced& news) {
  auto& rows = self->state.rows;
  rows.erase(rows.begin(), rows.upper_bound(news.through));
  self->state.figures->on_announced(news.through);
  const auto& options = self->state.options;
  const rows_announced done{options.term, news.through, news.rows};
  self->send(options.replica, done);
  self->send(options.leader, done);
}

void end_turn(self_pointer self) {
  self->state.figures->show(now(self));
  self->state.timer.arm(self, now(self), self->state.core->next_wake());
}

/// What the core needs to know of a row.
core::row described(const outbox_rows::row& from) {
  core::row made{from.tick, {}, 0};
  for (const auto& change : from.changes) {
    if (made.item.empty() && change.updates_size() > 0)
      made.item = change.type() + '\0' + change.updates(0).key();
    made.bytes += change.ByteSizeLong();
  }
  return made;
}

void take(self_pointer self, outbox_rows& fresh) {
  auto& state = self->state;
  std::vector<core::row> rows;
  for (auto& one : fresh.rows) {
    rows.push_back(described(one));
    if (rows.back().bytes > 0) state.figures->on_row(now(self), one.tick);
    state.rows.emplace_hint(state.rows.end(), one.tick, std::move(one.changes));
  }
  perform_all(self, state.core->on_rows(now(self), std::move(rows)));
}

v1::AnnouncerStatus status_of(const announcer_state& state) {
  v1::AnnouncerStatus status;
  status.set_partition(state.options.partition);
  status.set_term(state.options.term);
  status.set_rows_waiting(state.rows.size());
  status.set_rows_given_up(state.core->given_up());
  for (const auto& queue : state.options.how.queues)
    status.add_queues(queue);
  return status;
}

}  // namespace

announcer_actor::behavior_type announcer(self_pointer self, announcer_options options) {
  self->state.effects.start([self](auto&& effect) { perform(self, std::move(effect)); },
                            [self] { end_turn(self); });
  auto& state = self->state;
  const auto& how = options.how;
  state.core = std::make_unique<core>(how.limits, how.queues,
                                      select_queues(how.choice, options.self, *options.random));
  state.figures = std::make_unique<announcer_figures>(how.counts, options.partition);
  state.options = std::move(options);
  return {
      [self](outbox_rows& fresh) { take(self, fresh); },
      [self](const leadership_lost&) { self->quit(); },
      [self](const v1::GetAnnouncerStatus&) { return status_of(self->state); },
      [self](caf::tick_atom, std::int64_t armed_for) {
        if (!self->state.timer.fires(armed_for)) return;
        perform_all(self, self->state.core->on_timer(now(self)));
      },
  };
}

}  // namespace dunlin
