#include "actors/tenant_manager/tenant_manager.hpp"

#include "actors/tenant_manager/office.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::tenants {
namespace {

using namespace std::chrono_literals;

/// A delivery fails after 15 s, so a record is delivered or saved within a minute.
constexpr milliseconds delivery_interval = 10s, delivery_time_max = 5s;
constexpr milliseconds queue_tick = 10ms, demand_interval = 1s;
constexpr auto delivery_job = "deliver_usage";

class tenant_manager final : public manager_shell::base {
public:
  tenant_manager(caf::actor_config& config, manager_options options)
      : manager_shell::base(config), at_(std::in_place, this, std::move(options)) {
    if (at_->options.requests) add_jobs();
  }

  const char* name() const override { return "tenant_manager"; }

  void on_exit() override {
    if (at_->options.requests) at_->options.requests->close();
    at_.reset();
  }

  behavior_type make_behavior() override {
    return {
        [this](const TenantOrder& order) { return at_->work.respond(carry_out(*at_, order)); },
        [this](const Demand& said) { at_->options.requests->on_demand(said); },
        [this](const FlushUsage&) { return at_->work.respond(flush()); },
        [this](const errand_turn& turn) { at_->work.take(turn); },
        [this](caf::update_atom) { wake(); },
    };
  }

private:
  /// The jobs stay idle in a cluster without tenants.
  void add_jobs() {
    const auto has_begun = [this] { return has_begun_; };
    at_->work.add({.name = delivery_job,
                   .pace = {.interval = delivery_interval,
                            .first_pause = 0s,
                            .busy_pause = 1s,
                            .retry = {1s, 1s}},
                   .is_enabled = has_begun,
                   .trouble_after = 0s,
                   .notice = "usage records wait on this node, because ",
                   .step = std::bind_front(&tenant_manager::deliver, this)});
    at_->work.add(measuring_job(*at_, has_begun));
  }

  void wake() {
    if (!std::exchange(has_begun_, true)) {
      at_->work.wake(delivery_job);
      at_->work.wake("measure_space");
      at_->work.start(keep_telling_demand());
    }
    if (!std::exchange(is_ticking_, true)) at_->work.start(tick());
  }

  /// Says whether the partitions have all that was recorded before the call.
  task<UsageFlushed> flush() {
    at_->options.requests->take_into_use();
    auto delivering = at_->work.run_once(delivery_job);
    const auto run = co_await delivering;
    UsageFlushed said;
    said.set_done(!run.more && !run.has_failed());
    co_return said;
  }

  task<void> deliver(jobs::progress& run) {
    auto& unsent = *at_->options.unsent;
    // If this fails, the records are sealed for the root partition, which takes them at any time.
    auto choosing = run.attempt("", choose_destination());
    const auto is_reachable = co_await choosing;
    run.more = !unsent.seal();
    auto sending = run.attempt("", send_batches(run));
    if (is_reachable) co_await sending;
    unsent.save();
    run.more = run.more || unsent.oldest();
  }

  task<void> choose_destination() {
    const auto uses_ledgers = co_await at_->uses_ledgers();
    if (uses_ledgers) at_->options.unsent->use_ledgers();
  }

  task<void> send_batches(const jobs::progress& run) {
    const auto& with = at_->options;
    const auto end = at_->work.now() + delivery_time_max;
    for (auto batch = with.unsent->oldest(); batch && at_->work.now() < end;
         batch = with.unsent->oldest()) {
      UsageCommand command;
      *command.mutable_add() = *batch;
      if (static std::uint64_t sent = 0; planted(bug::usage_retried_as_new))
        command.mutable_add()->mutable_by()->set_life(++sent);
      co_await at_->change_ledger(batch->ledger(), command);
      with.unsent->on_delivered(batch->by());
      run.add(1);
      with.counts
          ->counter("dunlin_usage_batches_total",
                    "Batches of usage records that the partitions have taken.")
          .add();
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
