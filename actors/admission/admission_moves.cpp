// Chooses the connections to give away (B9 to B11). Their actors carry out the moves.
#include "actors/admission/admission_state.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::admitting {

namespace {

constexpr time drain_interval{200};
constexpr time drain_again{1'000};  // after one that nobody took, or that was in a request

/// While it drains: the place of a move that has ended is another one's at once.
void drain_next(self_pointer self) {
  auto& state = self->state;
  if (state.drained.empty()) return;
  state.next_drain = now(self);
  state.timer.arm(self, state.next_drain, state.next_drain);
}

void end_move(self_pointer self, std::uint64_t connection, bool moved) {
  auto& state = self->state;
  const auto found = state.moves.find(connection);
  if (found == state.moves.end()) return;
  const auto move = std::move(found->second);
  state.moves.erase(found);
  const auto at = now(self);
  drain_next(self);
  // Of a number that has ended and was settled nothing is kept: it never comes again.
  const auto known = state.options.legs->holds(connection);
  if (!moved) {
    ++state.figures.declined;
    if (!known) return state.core->on_gone(connection);
    state.core->on_kept(at, connection);
    state.drain_after[connection] = at + drain_again;
    return;
  }
  ++state.figures.moved_away;
  state.core->on_given_away(at, connection, move.from);
  if (known) state.moved_away.insert(connection);
}

/// A connection that an earlier admission actor accepted gets its actor here.
balanced_connection actor_of(self_pointer self, std::uint64_t connection) {
  auto actor = self->state.options.connections->find_balanced(connection);
  if (actor) return actor;
  actor = spawn_balanced_connection(self->system(), self->state.for_connections);
  adopt(self, connection, actor);
  return actor;
}

void throttle(self_pointer self, const std::vector<std::uint64_t>& heavy) {
  auto& state = self->state;
  const std::set<std::uint64_t> wanted(heavy.begin(), heavy.end());
  const auto set = [&](std::uint64_t connection, double part) {
    if (const auto leg = state.options.legs->find(connection)) leg->handle->throttle(part);
  };
  for (const auto connection : state.throttled)
    if (!wanted.contains(connection)) set(connection, 0);
  for (const auto connection : wanted)
    set(connection, state.options.settings.rebalance.throttle);
  state.throttled = wanted;
}

admission_core::origin origin_of(const expected_leg& agreed) {
  return {agreed.balancer, agreed.line, agreed.client_hash};
}

std::vector<rebalancer::candidate> candidates(self_pointer self) {
  const auto& state = self->state;
  std::vector<rebalancer::candidate> made;
  for (const auto& leg : state.options.legs->open())
    if (!state.moved_away.contains(leg.connection))
      made.push_back({leg.connection, now(self) - leg.agreed.accepted_at,
                      state.core->demand(leg.connection), leg.agreed.moved,
                      is_own_balancer(state, leg.agreed.balancer)});
  return made;
}

void finish_drain(self_pointer self, std::size_t left) {
  auto& state = self->state;
  state.for_connections->drain_deadline = time::max();
  for (auto& waiting : std::exchange(state.drained, {}))
    waiting.deliver(legs_drained{left});
  if (left == 0) log::info("admission.drained", {{"node", state.options.self}});
}

}  // namespace

void rebalance(self_pointer self) {
  auto& state = self->state;
  const auto draw = [self](std::size_t below) {
    return static_cast<std::size_t>(self->state.options.random->next() % below);
  };
  const auto decision = state.core->rebalance(
      now(self), [self] { return candidates(self); }, draw);
  throttle(self, decision.what == rebalancer::act::throttle ? decision.connections
                                                            : std::vector<std::uint64_t>{});
  for (const auto connection : decision.connections)
    if (decision.what == rebalancer::act::move)
      begin_move(self, connection, move_connection::purpose::rebalance);
    else if (decision.what == rebalancer::act::close)
      begin_move(self, connection, move_connection::purpose::close);
}

void begin_move(self_pointer self, std::uint64_t connection, move_connection::purpose why) {
  auto& state = self->state;
  const auto leg = state.options.legs->find(connection);
  if (!leg) return state.core->on_gone(connection);
  const auto& move = state.moves[connection] = {.from = origin_of(leg->agreed)};
  if (why == move_connection::purpose::close) {
    DUNLIN_REACHED("admission.closes_plainly");
  } else {
    ++state.figures.moves_offered;
  }
  ask(
      self, actor_of(self, connection), caf::infinite,
      move_connection{why, state.core->demand(connection), move.left},
      [self, connection](const move_outcome& outcome) {
        if (outcome.all_refused) self->state.core->on_nobody_takes();
        end_move(self, connection, outcome.moved);
      },
      [self, connection](const caf::error&) { end_move(self, connection, false); });
}

caf::result<legs_drained> drain(self_pointer self, std::chrono::milliseconds within) {
  auto& state = self->state;
  if (!state.core->draining()) log::info("admission.draining", {{"node", state.options.self}});
  state.core->drain();
  state.drain_until = now(self) + within;
  state.for_connections->drain_deadline = state.drain_until;
  state.next_drain = now(self);
  throttle(self, {});
  auto promise = self->make_response_promise<legs_drained>();
  state.drained.push_back(promise);
  tell_peers(self);
  self->state.timer.arm(self, now(self), now(self));
  return promise;
}

void end_drain(self_pointer self) {
  auto& state = self->state;
  if (!state.drained.empty()) finish_drain(self, state.options.legs->taken());
  state.core->end_drain();
  state.for_connections->drain_deadline = time::max();
  log::info("admission.drain_ended", {{"node", state.options.self}});
  tell_peers(self);
}

void drain_on(self_pointer self) {
  auto& state = self->state;
  const auto at = now(self);
  state.next_drain = at + drain_interval;
  auto open = state.options.legs->open();
  // A relay would end with this process, so the node's own clients gain nothing from a move.
  const auto own = std::erase_if(
      open, [&](const auto& leg) { return is_own_balancer(state, leg.agreed.balancer); });
  const auto left = std::max(state.options.legs->taken(), own) - own;
  if (left == 0 || at >= state.drain_until) return finish_drain(self, left);
  // First those that can go at once.
  std::stable_partition(open.begin(), open.end(),
                        [](const auto& leg) { return !leg.counts.in_request; });
  for (const auto& leg : open) {
    if (state.moves.size() >= state.options.drains_at_once) break;
    if (state.moves.contains(leg.connection) || state.moved_away.contains(leg.connection)) continue;
    const auto wait = state.drain_after.find(leg.connection);
    if (wait != state.drain_after.end() && at < wait->second) continue;
    begin_move(self, leg.connection, move_connection::purpose::drain);
  }
}

}  // namespace dunlin::admitting
