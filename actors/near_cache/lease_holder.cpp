#include "actors/near_cache/lease_holder.hpp"

#include "actors/near_cache/lease_checks.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <optional>
#include <utility>

namespace dunlin {

namespace {

struct holder_state {
  lease_holder_options options;
  std::optional<lease_checks> checks;
  std::map<lease_checks::check_id, caf::typed_response_promise<leases_checked>> promises;
  bool is_ticking = false, is_flush_sent = false;
  counter *requests = nullptr, *failures = nullptr;
  static inline const char* name = "lease_holder";
};
using holder_pointer = lease_holder_shell::stateful_pointer<holder_state>;

constexpr std::chrono::milliseconds check_tick{10};

/// A later reply would bring a lease that has ended.
constexpr std::chrono::milliseconds renewal_timeout{500};

void keep_renewing(holder_pointer self, partition_id partition);

void renew(holder_pointer self, partition_id partition) {
  auto& board = *self->state.options.board;
  v1::RoutedQuery wish;
  wish.mutable_route()->set_partition(partition);
  wish.set_timeout_ms(static_cast<std::uint32_t>(renewal_timeout.count()));
  *wish.mutable_query()->mutable_lease_for() = board.name();
  *wish.mutable_query()->mutable_renew_leases() = board.begin_renewal(partition);
  const auto conclude = [self, partition, asked_at = board.now()](const v1::QueryReply& reply) {
    if (reply.has_lease())
      self->state.options.board->take(reply.lease(), asked_at);
    else
      self->state.options.board->give_up_renewal(partition);
    keep_renewing(self, partition);
  };
  ask(self, self->state.options.router, 2 * renewal_timeout, std::move(wish), conclude,
      [conclude](const caf::error&) { conclude({}); });
}

void keep_renewing(holder_pointer self, partition_id partition) {
  const auto due = self->state.options.board->next_renewal(partition);
  if (!due) return;
  const auto wait =
      std::chrono::ceil<std::chrono::milliseconds>(*due - self->state.options.board->now());
  if (wait.count() <= 0) return renew(self, partition);
  call_later(self, wait, [self, partition] { keep_renewing(self, partition); });
}

void follow_checks(holder_pointer self) {
  auto& state = self->state;
  auto& checks = *state.checks;
  for (auto due = checks.take_requests(); !due.empty(); due = checks.take_requests())
    for (const auto& [to, request] : due)
      if (to == request.from()) {
        checks.on_reply(state.options.ask_own_node(request));
      } else {
        state.requests->add();
        state.options.ask_peer(to, request);
      }
  for (const auto& [check, is_current] : checks.take_results()) {
    if (!is_current) state.failures->add();
    state.promises.extract(check).mapped().deliver(leases_checked{is_current});
  }
  if (!checks.needs_ticks() || std::exchange(state.is_ticking, true)) return;
  call_later(self, check_tick, [self] {
    self->state.is_ticking = false;
    self->state.checks->on_tick();
    follow_checks(self);
  });
}

lease_holder_shell::behavior_type lease_holder(holder_pointer self, lease_holder_options options) {
  auto& state = self->state;
  state.checks.emplace(options.board);
  state.requests = &options.counts->counter("dunlin_lease_confirmations_total",
                                            "Requests to other nodes that confirm leased items");
  state.failures = &options.counts->counter(
      "dunlin_lease_confirmations_failed_total",
      "Reads of leased items that asked the leader, because of a change or a silent node");
  state.options = std::move(options);
  return {
      [self](const v1::LeaseRecalls& recalls) -> caf::result<v1::RenewLeases> {
        if (auto taken = self->state.options.board->take(recalls)) return std::move(*taken);
        return make_error(ec::stale, "the leases are of another session");
      },
      [self](const v1::LeasesConfirmed& reply) {
        self->state.checks->on_reply(reply);
        follow_checks(self);
      },
      [self](check_leases& request) {
        auto promise = self->make_response_promise<leases_checked>();
        self->state.promises.emplace(self->state.checks->add(std::move(request.all)), promise);
        if (!std::exchange(self->state.is_flush_sent, true)) self->send(self, caf::flush_atom_v);
        return promise;
      },
      [self](caf::flush_atom) {
        self->state.is_flush_sent = false;
        follow_checks(self);
      },
      [self](partition_id partition) { keep_renewing(self, partition); },
  };
}

}  // namespace

lease_holder_shell spawn_lease_holder(caf::actor_system& system, lease_holder_options options) {
  const auto board = options.board;
  const auto holder = system.spawn(lease_holder, std::move(options));
  board->on_use([address = holder.address()](partition_id partition) {
    if (const auto alive = caf::actor_cast<lease_holder_shell>(address))
      caf::anon_send(alive, partition);
  });
  return holder;
}

}  // namespace dunlin
