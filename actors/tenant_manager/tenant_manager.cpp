#include "actors/tenant_manager/tenant_manager.hpp"

#include "actors/tenant_manager/office.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::tenants {
namespace {

using namespace std::chrono_literals;

/// A delivery fails after 15 s, so a record is delivered or saved within a minute.
constexpr milliseconds delivery_interval = 10s, delivery_time_max = 5s;
constexpr milliseconds queue_tick = 10ms, demand_interval = 1s;
constexpr auto delivery_notice = "usage";

class tenant_manager final : public manager_shell::base {
public:
  tenant_manager(caf::actor_config& config, manager_options options)
      : manager_shell::base(config), at_(std::in_place, this, std::move(options)) {}

  const char* name() const override { return "tenant_manager"; }

  void on_exit() override {
    if (at_->options.requests) at_->options.requests->close();
    at_.reset();
  }

  behavior_type make_behavior() override {
    return {
        [this](const TenantOrder& order) {
          auto promise = make_response_promise<TenantReport>();
          at_->work.start(answer(order, promise));
          return promise;
        },
        [this](const Demand& said) { at_->options.requests->on_demand(said); },
        [this](const FlushUsage&) {
          auto promise = make_response_promise<UsageFlushed>();
          at_->work.start(flush(promise));
          return promise;
        },
        [this](const errand_turn& turn) { at_->work.take(turn); },
        [this](caf::update_atom) { wake(); },
    };
  }

private:
  void wake() {
    if (!std::exchange(has_begun_, true)) {
      at_->work.start(keep_delivering());
      at_->work.start(keep_telling_demand());
      at_->work.start(keep_measuring(*at_));
    }
    if (!std::exchange(is_ticking_, true)) at_->work.start(tick());
  }

  task<void> answer(TenantOrder order, caf::typed_response_promise<TenantReport> promise) {
    auto report = co_await carry_out(*at_, order);
    promise.deliver(std::move(report));
  }

  task<void> flush(caf::typed_response_promise<UsageFlushed> promise) {
    at_->options.requests->take_into_use();
    const auto is_done = co_await deliver();
    UsageFlushed said;
    said.set_done(is_done);
    promise.deliver(std::move(said));
  }

  /// Returns whether the root partition has all that was recorded before the call.
  task<bool> deliver() {
    const auto& with = at_->options;
    const auto is_sealed = with.unsent->seal();
    auto batch = with.unsent->oldest();
    try {
      for (const auto end = at_->work.now() + delivery_time_max; batch && at_->work.now() < end;
           batch = with.unsent->oldest()) {
        UsageCommand command;
        *command.mutable_add() = *batch;
        if (static std::uint64_t sent = 0; planted(bug::usage_retried_as_new))
          command.mutable_add()->mutable_by()->set_life(++sent);
        co_await at_->change_usage(command);
        with.unsent->on_delivered(batch->by());
        with.counts
            ->counter("dunlin_usage_batches_total",
                      "Batches of usage records that the root partition has taken.")
            .add();
      }
      with.troubles->withdraw(delivery_notice);
    } catch (const refusal& met) {
      with.troubles->post(delivery_notice, notices::weight::trouble,
                          "usage records wait on this node, because " + met.why);
    }
    with.unsent->save();
    co_return is_sealed && !batch;
  }

  task<void> keep_delivering() {
    for (;;) {
      const auto is_done = co_await deliver();
      auto pausing = at_->work.sleep(is_done ? delivery_interval : 1s);
      co_await pausing;
    }
  }

  task<void> keep_telling_demand() {
    for (;;) {
      auto pausing = at_->work.sleep(demand_interval);
      co_await pausing;
      auto own = at_->options.requests->take_demand();
      if (own.needs().empty()) continue;
      own.set_node(at_->options.cluster->node);
      for (const auto& [node, one] : at_->options.access_nodes())
        if (one.is_connected && node != own.node()) caf::anon_send(one.manager, own);
    }
  }

  task<void> tick() {
    do {
      auto pausing = at_->work.sleep(queue_tick);
      co_await pausing;
    } while (at_->options.requests->on_time());
    is_ticking_ = false;
  }

  std::optional<office> at_;
  bool has_begun_ = false, is_ticking_ = false;
};

}  // namespace

running_manager spawn_manager(caf::actor_system& system, manager_options options) {
  const auto requests = options.requests;
  const manager_shell actor =
      options.own_thread && requests
          ? system.spawn<tenant_manager, caf::detached>(std::move(options))
          : system.spawn<tenant_manager, caf::lazy_init>(std::move(options));
  if (requests)
    requests->wake = [weak = actor.address()] {
      if (const auto alive = caf::actor_cast<manager_shell>(weak))
        caf::anon_send(alive, caf::update_atom::value);
    };
  return {actor, actor};
}

}  // namespace dunlin::tenants
