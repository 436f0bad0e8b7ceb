#include "actors/access_node/access_node.hpp"

#include <caf/all.hpp>

#include <utility>

namespace dunlin {

namespace {

using access_pointer = access_node_actor::stateful_pointer<access_node_state>;

void accept(access_pointer self, const http::exchange_ptr& exchange) {
  auto& state = self->state;
  if (state.counts.draining) {
    ++state.counts.refused;
    state.options.refuse(exchange);
    return;
  }
  ++state.counts.in_flight;
  ++state.counts.started;
  self->monitor(state.options.start(*self, exchange));
}

void on_ended(access_pointer self) {
  auto& state = self->state;
  --state.counts.in_flight;
  if (state.counts.in_flight > 0) return;
  for (auto& waiting : std::exchange(state.drained, {}))
    waiting.deliver(accepted{});
}

}  // namespace

access_node_actor::behavior_type access_node(access_pointer self, access_node_options options) {
  self->state.options = std::move(options);
  self->set_down_handler([self](const caf::down_msg&) { on_ended(self); });
  return {
      [self](const incoming_request& request) { accept(self, request.exchange); },
      [self](const drain_requests&) -> caf::result<accepted> {
        self->state.counts.draining = true;
        auto promise = self->make_response_promise<accepted>();
        if (self->state.counts.in_flight == 0)
          promise.deliver(accepted{});
        else
          self->state.drained.push_back(promise);
        return promise;
      },
      [self](const count_requests&) {
        auto counts = self->state.counts;
        counts.refused += self->state.options.gate->refused();
        return counts;
      },
  };
}

http::acceptor acceptor_of(access_node_actor bridge, std::shared_ptr<request_gate> gate) {
  return [bridge, gate](http::exchange_ptr exchange) {
    if (auto admitted = gate->admit(std::move(exchange)))
      caf::anon_send(bridge, incoming_request{std::move(admitted)});
  };
}

}  // namespace dunlin
