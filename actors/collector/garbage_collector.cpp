#include "actors/collector/garbage_collector.hpp"

#include "actors/collector/brake_notice.hpp"
#include "messages/clock_jump.hpp"
#include "messages/error.hpp"
#include "messages/majority.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin {

using self_pointer = collector_actor::stateful_pointer<garbage_collector_state>;

static void next_partition(self_pointer self);
static void list_garbage(self_pointer self);

static std::uint32_t router_timeout_ms(self_pointer self) {
  return static_cast<std::uint32_t>(self->state.options.timeout.count() / 2);
}

static void end_round(self_pointer self) {
  auto& state = self->state;
  self->delayed_send(self, state.rounds.next(state.failed), caf::tick_atom_v);
}

/// Leaves what the partition at work still has for a later round.
static void give_up_partition(self_pointer self, const caf::error& why) {
  auto& state = self->state;
  log::debug("collector.garbage_left", {{"partition", state.todo.back()}, {"error", render(why)}});
  state.failed = true;
  state.todo.pop_back();
  next_partition(self);
}

static collector::garbage_cursor& cursor(self_pointer self) {
  return self->state.cursors[self->state.todo.back()];
}

static void go_on(self_pointer self) {
  auto& state = self->state;
  if (cursor(self).pass(state.plan, state.freed, state.away)) return list_garbage(self);
  state.todo.pop_back();
  next_partition(self);
}

static void forget(self_pointer self) {
  auto& state = self->state;
  auto command = state.plan.forget(state.freed);
  if (command.ticks_size() == 0) return go_on(self);
  v1::RoutedCommand wish;
  wish.mutable_route()->set_partition(state.todo.back());
  *wish.mutable_command()->mutable_forget_garbage() = std::move(command);
  wish.set_timeout_ms(router_timeout_ms(self));
  ask(
      self, state.options.map.router, state.options.timeout, wish,
      [self](const v1::CommandReply& reply) {
        if (reply.status() == v1::CommandReply::OK) return go_on(self);
        give_up_partition(self, make_error(ec::refused, "garbage not forgotten"));
      },
      [self](const caf::error& why) { give_up_partition(self, why); });
}

static void heard(self_pointer self) {
  if (--self->state.outstanding == 0) forget(self);
}

static void free_at(self_pointer self, const node_id& node, const v1::FreePages& pages) {
  auto& state = self->state;
  const auto replica = state.options.storage_at(node);
  const auto unheard = [self, node](const caf::error& why) {
    DUNLIN_REACHED("collector.garbage_left_for_later");
    log::debug("collector.replica_not_freed", {{"node", node}, {"error", render(why)}});
    self->state.away.insert(node);
    heard(self);
  };
  if (!replica) return unheard(make_error(ec::unavailable));
  ask(
      self, replica, state.options.timeout, pages,
      [self, node](const v1::FreePagesReply&) {
        DUNLIN_REACHED("collector.garbage_freed");
        self->state.freed.insert(node);
        heard(self);
      },
      unheard);
}

static void free_planned(self_pointer self) {
  auto& state = self->state;
  if (state.plan.unplaced > 0)
    log::warn("collector.garbage_unplaced",
              {{"partition", state.todo.back()}, {"rows", state.plan.unplaced}});
  state.freed.clear();
  auto by_node = std::move(state.plan.by_node);
  std::erase_if(by_node, [&](const auto& one) { return state.away.contains(one.first); });
  state.outstanding = by_node.size() + 1;
  for (const auto& [node, pages] : by_node)
    free_at(self, node, pages);
  heard(self);  // answers may have come at once, and a plan may be empty
}

template <class Then>
static void ask_partition(self_pointer self, v1::PartitionQuery query, Then then) {
  auto& state = self->state;
  v1::RoutedQuery wish;
  wish.mutable_route()->set_partition(state.todo.back());
  *wish.mutable_query() = std::move(query);
  wish.set_timeout_ms(router_timeout_ms(self));
  ask(self, state.options.map.router, state.options.timeout, wish, std::move(then),
      [self](const caf::error& why) { give_up_partition(self, why); });
}

static void free_due(self_pointer self, const v1::QueryReply& listed, std::int64_t due_ms) {
  auto& state = self->state;
  state.plan = collector::plan_garbage(listed, *state.map, due_ms, state.options.garbage_ranges);
  free_planned(self);
}

static void confirm(self_pointer self, const v1::QueryReply& listed) {
  const auto& options = self->state.options;
  const auto now_ms = options.clock->now_ms();
  const auto due_ms = now_ms - options.grace.count();
  if (listed.garbage().empty() || listed.garbage(0).since_ms() > due_ms ||
      !may_delete_by_age(listed, now_ms))
    return free_due(self, {}, due_ms);
  ask_partition(self, majority::about_garbage(listed), [=](const v1::QueryReply& all) {
    auto confirmed = listed;
    // Followers may not have the youngest rows yet, but those are not due.
    if (majority::keep_confirmed_garbage(confirmed, all) &&
        listed.garbage(confirmed.garbage_size()).since_ms() <= due_ms)
      collector::count_unconfirmed(self->state.options, "garbage");
    free_due(self, confirmed, due_ms);
  });
}

static void list_garbage(self_pointer self) {
  v1::PartitionQuery query;
  query.mutable_list_garbage()->set_after(cursor(self).after());
  query.mutable_list_garbage()->set_items_max(self->state.options.garbage_rows);
  ask_partition(self, std::move(query),
                [self](const v1::QueryReply& listed) { confirm(self, listed); });
}

static void next_partition(self_pointer self) {
  auto& state = self->state;
  if (state.todo.empty()) return end_round(self);
  if (state.todo.back() == 0) state.todo.pop_back();  // the root partition holds no pages
  if (state.todo.empty()) return end_round(self);
  cursor(self).begin(state.away);
  list_garbage(self);
}

/// Whoever answers is back: what waits for it is worked on again. `left`: of those to ask.
static void call_away(self_pointer self, std::vector<node_id> left) {
  auto& state = self->state;
  if (left.empty()) return next_partition(self);
  const auto node = left.back();
  left.pop_back();
  const auto replica = state.options.storage_at(node);
  if (!replica) return call_away(self, std::move(left));
  ask(
      self, replica, state.options.timeout, v1::FreePages{},
      [self, node, left](const v1::FreePagesReply&) {
        DUNLIN_REACHED("collector.replica_came_back");
        self->state.away.erase(node);
        call_away(self, left);
      },
      [self, left](const caf::error&) { call_away(self, left); });
}

static void take(self_pointer self, const shared_map& map) {
  auto& state = self->state;
  // Rows may lie elsewhere now, or have a place for the first time.
  if (!state.map || state.map->epoch() != map->epoch()) {
    state.cursors.clear();
    state.away.clear();
  }
  state.map = map;
  state.todo = collector::turn(*map, state.options.self, state.round++);
  call_away(self, {state.away.begin(), state.away.end()});
}

static void begin_round(self_pointer self) {
  auto& state = self->state;
  state.failed = false;
  ask_for_map(
      self, state.options.map, state.options.timeout, 0,
      [self](const shared_map& map) { take(self, map); },
      [self](const caf::error&) {
        self->state.failed = true;
        end_round(self);
      });
}

collector_actor::behavior_type garbage_collector(self_pointer self, collector_options options) {
  self->state.rounds = {options.interval, *options.random};
  self->state.options = std::move(options);
  end_round(self);
  return {[self](caf::tick_atom) { begin_round(self); }};
}

}  // namespace dunlin
