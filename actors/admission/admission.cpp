#include "actors/admission/admission.hpp"

#include "actors/admission/admission_state.hpp"
#include "runtime/observe/log.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>
#include <utility>

namespace dunlin {

namespace admitting {

namespace {

/// Between interim accounts of connections (X4): often enough to show how their demand changes.
time account_interval(const balance::settings& settings) {
  return std::clamp(settings.rebalance.demand_history / 5, time{1'000}, time{60'000});
}

void use(self_pointer self, const balance::settings& settings, std::uint64_t version) {
  auto& state = self->state;
  state.options.settings = settings;
  state.options.balance_version = version;
  state.shared_settings = std::make_shared<balance::settings>(settings);
  state.core->configure(settings);
  state.options.legs->honour_declared_load(settings.load.declared);
  record_settings(self);
}

/// What has ended since the last look: its load goes with it.
void settle_ended(self_pointer self) {
  auto& state = self->state;
  for (const auto& one : state.options.legs->take_ended()) {
    record_leg(self, one.connection, one.agreed, true);
    state.core->on_ended(one.connection, one.agreed.accepted_at, one.agreed.credit);
    state.options.connections->remove_balanced(one.connection);
    state.moved_away.erase(one.connection);
    state.throttled.erase(one.connection);
    state.drain_after.erase(one.connection);
  }
}

void settle_expired(self_pointer self) {
  auto& state = self->state;
  for (const auto& one : state.options.legs->expire(now(self))) {
    state.core->on_never_came(one.agreed.accepted_at, one.agreed.credit);
    state.options.connections->remove_balanced(one.connection);
  }
}

admission_core::accounts accounts_of(const leg_table& legs) {
  admission_core::accounts all;
  for (const auto& leg : legs.open())
    all.push_back({leg.connection, leg.counts.requests, leg.counts.bytes_in + leg.counts.bytes_out,
                   leg.counts.declared, leg.agreed.demand});
  return all;
}

void sample(self_pointer self) {
  auto& state = self->state;
  settle_expired(self);
  settle_ended(self);
  const auto at = now(self);
  const auto since = state.sampled ? at - *state.sampled : time{0};
  state.sampled = at;
  auto open = accounts_of(*state.options.legs);
  auto done = state.options.legs->sum();
  done.declared = state.core->on_declared(at, open);
  auto measured = state.options.load->sample(since, done, state.options.settings.load);
  state.core->on_load(at, std::move(measured), open.size());
  const auto* direct = state.options.direct.get();
  state.core->on_accounts(at, std::move(open), direct ? direct->requests.load() : 0,
                          direct ? direct->bytes.load() : 0);
  // A single node decides nothing, and its disk may rest.
  if (!state.options.has_own_balancer || !state.options.peers.empty()) record_load(self);
  show_levels(self);
}

void account(self_pointer self) {
  for (const auto& leg : self->state.options.legs->open())
    record_leg(self, leg.connection, leg.agreed, false);
}

void arm(self_pointer self) {
  auto& state = self->state;
  auto wake = std::min({state.next_sample, state.next_exchange, state.next_account});
  if (!state.drained.empty()) wake = std::min(wake, state.next_drain);
  state.timer.arm(self, now(self), wake, time{1'000});
}

void on_time(self_pointer self) {
  auto& state = self->state;
  const auto at = now(self);
  if (at >= state.next_sample) {
    state.next_sample = at + state.options.settings.load.sample_interval;
    sample(self);
    rebalance(self);
  }
  if (at >= state.next_exchange) {
    state.next_exchange = at + state.options.settings.peers.exchange;
    tell_peers(self);
  }
  if (at >= state.next_account) {
    state.next_account = at + account_interval(state.options.settings);
    account(self);
  }
  if (!state.drained.empty() && at >= state.next_drain) {
    settle_expired(self);
    settle_ended(self);
    drain_on(self);
  }
  arm(self);
}

/// With other settings: what would come later than they say. Nothing comes at once: a sample of a
/// moment says nothing, and all nodes would take and tell one together.
void come_earlier(self_pointer self) {
  auto& state = self->state;
  const auto at = now(self);
  const auto by = [at](time& next, time interval) { next = std::min(next, at + interval); };
  by(state.next_sample, state.options.settings.load.sample_interval);
  by(state.next_exchange, state.options.settings.peers.exchange);
  by(state.next_account, account_interval(state.options.settings));
  arm(self);
}

void hear(self_pointer self, const v1::PeerIndicators& said) {
  auto& state = self->state;
  const auto& own = said.own();
  state.core->on_word({{own.node(), own.incarnation(), own.level(), own.capacity(), own.willing(),
                        own.connections(), now(self) - time{own.age_ms()}},
                       said.sequence()});
  if (said.balance_version() > state.options.balance_version && state.options.on_later_settings)
    state.options.on_later_settings(said.balance_version());
}

std::shared_ptr<connection_context> context_from(const admission_options& given) {
  auto made = std::make_shared<connection_context>();
  made->node = given.self;
  made->incarnation = given.incarnation;
  made->legs = given.legs;
  made->find_balancer = given.find_balancer;
  made->boundary_timeout = given.boundary_timeout;
  made->call_timeout = given.call_timeout;
  return made;
}

void start(self_pointer self, admission_options options) {
  auto& state = self->state;
  state.options = std::move(options);
  if (state.options.incarnation == 0 && state.options.wall)
    state.options.incarnation = static_cast<std::uint64_t>(state.options.wall->now_ms());
  if (!state.options.connections) state.options.connections = std::make_shared<connection_table>();
  const auto& given = state.options;
  state.for_connections = context_from(given);
  state.core.emplace(
      admission_core::node{given.self, given.incarnation, given.capacity, given.legs_max},
      given.settings);
  state.core->set_peers(state.options.peers);
  use(self, balance::settings{state.options.settings}, state.options.balance_version);
  const auto at = now(self);
  // Nodes that start together do not speak together.
  const auto exchange = state.options.settings.peers.exchange.count();
  const auto phase = static_cast<std::int64_t>(state.options.random->next() %
                                               static_cast<std::uint64_t>(exchange));
  sample(self);
  state.next_sample = at + state.options.settings.load.sample_interval;
  state.next_account = at + account_interval(state.options.settings);
  tell_peers(self);
  state.next_exchange = at + time{phase + 1};
  arm(self);
}

}  // namespace

time now(self_pointer self) {
  return std::chrono::duration_cast<time>(self->clock().now().time_since_epoch());
}

admission_core::occupancy occupancy(const admission_state& state) {
  const auto legs = state.options.legs->taken();
  const auto* direct = state.options.direct.get();
  return {static_cast<std::uint32_t>(legs),
          legs + (direct ? direct->held() : 0) >= state.options.legs_max};
}

bool is_own_balancer(const admission_state& state, const node_id& balancer) {
  return state.options.has_own_balancer && balancer == state.options.self;
}

void tell_peers(self_pointer self) {
  auto& state = self->state;
  const auto word = state.core->publish(now(self), occupancy(state));
  if (!state.options.tell_peer) return;
  v1::PeerIndicators said;
  *said.mutable_own() = to_message(word.own, word.own.said_at);
  said.set_sequence(word.sequence);
  said.set_balance_version(state.options.balance_version);
  for (const auto& peer : state.options.peers)
    state.options.tell_peer(peer, said);
}

}  // namespace admitting

admission_shell::behavior_type admission(admission_shell::stateful_pointer<admission_state> self,
                                         admission_options options) {
  using namespace admitting;
  start(self, std::move(options));
  return {
      [self](const v1::OfferConnection& offer) {
        settle_expired(self);
        settle_ended(self);
        return answer(self, offer);
      },
      [self](const v1::PeerIndicators& said) { hear(self, said); },
      [self](const v1::GetAdmissionStatus&) { return status(self); },
      [self](const use_balance_settings& change) {
        use(self, change.settings, change.version);
        come_earlier(self);
      },
      [self](const use_access_peers& change) {
        self->state.options.peers = change.all;
        self->state.core->set_peers(change.all);
        tell_peers(self);
      },
      [self](const drain_legs& wish) { return drain(self, wish.within); },
      [self](take_legs_again) { end_drain(self); },
      [self](pretend_load fault) {
        self->state.core->set_least_load(fault.fraction);
        tell_peers(self);
      },
      [self](caf::tick_atom, std::int64_t armed_for) {
        if (self->state.timer.fires(armed_for)) on_time(self);
      },
  };
}

admission_shell spawn_admission(caf::actor_system& system, admission_options options) {
  return system.spawn(admission, std::move(options));
}

}  // namespace dunlin
