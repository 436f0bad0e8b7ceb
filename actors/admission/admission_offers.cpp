// Yes or no, at once, from what the node knows.
#include "actors/admission/admission_state.hpp"
#include "runtime/ask.hpp"

#include <algorithm>

namespace dunlin::admitting {

namespace {

constexpr std::size_t token_bytes = 16;

void count(self_pointer self, const v1::OfferConnection& offer, const balance::verdict& verdict) {
  auto& figures = self->state.figures;
  const auto& by = self->state.options.settings.accept;
  const auto rows = static_cast<std::uint32_t>(by.steps.size()) + (by.last_resort ? 1 : 0);
  auto& row = figures.attempts[std::clamp(offer.attempt(), 1u, std::max(1u, rows))];
  ++(verdict.accepted ? row.accepted : row.refused);
  ++(verdict.accepted ? figures.accepted : figures.refused);
  if (verdict.absurd) ++figures.absurd;
  if (verdict.accepted && offer.last_resort()) ++figures.last_resorts;
  if (verdict.accepted && offer.moved()) ++figures.moved_here;
  count_offer(self, verdict.accepted);
}

void take(self_pointer self, const v1::OfferConnection& offer, const admission_core::answer& yes,
          time at, v1::OfferReply& reply) {
  auto& state = self->state;
  expected_leg agreed{offer.balancer(), offer.line(), offer.client(), offer.moved(), yes.demand,
                      yes.credit,       at,           offer.attempt()};
  auto token = state.options.random->bytes(token_bytes);
  reply.set_token(token);
  reply.set_token_ttl_ms(static_cast<std::uint32_t>(state.options.token_ttl.count()));
  reply.set_connection(state.options.legs->expect(std::move(token), std::move(agreed),
                                                  at + state.options.token_ttl));
}

admission_core::offer for_the_core(const admission_state& state, const v1::OfferConnection& offer) {
  return {{offer.balancer(), offer.line(), offer.client()},
          offer.attempt(),
          offer.last_resort(),
          offer.demand(),
          [&] { return state.options.legs->has_client(offer.client()); },
          is_own_balancer(state, offer.balancer())};
}

/// A connection's refusal is final. Its acceptance is checked once more when the load is credited,
/// because other connections may have taken the room since it was weighed.
v1::OfferReply conclude(self_pointer self, const v1::OfferConnection& offer,
                        admission_core::answer said) {
  auto& state = self->state;
  const auto at = now(self);
  if (said.verdict.accepted)
    said = state.core->on_offer(at, for_the_core(state, offer), occupancy(state));
  else
    state.core->on_refused(said);
  count(self, offer, said.verdict);
  v1::OfferReply reply;
  reply.set_accepted(said.verdict.accepted);
  reply.set_reason(static_cast<v1::OfferReply::Reason>(said.verdict.why));
  if (said.verdict.accepted) take(self, offer, said, at, reply);
  record_offer(self, offer, said.weighed, reply);
  for (const auto& one : state.core->digest(at, occupancy(state)))
    *reply.add_digest() = to_message(one, at);
  return reply;
}

}  // namespace

void adopt(self_pointer self, std::uint64_t connection, const balanced_connection& actor) {
  self->send(actor, connection_accepted{connection});
  self->state.options.connections->add_balanced(connection, actor);
}

caf::result<v1::OfferReply> answer(self_pointer self, const v1::OfferConnection& offer) {
  const auto& state = self->state;
  auto weighed = state.core->weigh(now(self), for_the_core(state, offer), occupancy(state));
  if (const auto& serves_others = state.options.serves_others;
      serves_others && offer.balancer() != state.options.self && !serves_others())
    weighed.draining = true;
  const auto actor = spawn_balanced_connection(self->system(), state.for_connections);
  auto promise = self->make_response_promise<v1::OfferReply>();
  ask(
      self, actor, caf::infinite, weigh_offer{weighed, state.shared_settings},
      [=](const balance::verdict& verdict) mutable {
        auto reply = conclude(self, offer, {weighed, verdict});
        if (reply.accepted()) adopt(self, reply.connection(), actor);
        promise.deliver(std::move(reply));
      },
      [promise](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

}  // namespace dunlin::admitting
