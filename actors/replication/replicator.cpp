#include "actors/replication/replicator.hpp"

#include "actors/replication/orders.hpp"
#include "actors/replication/receiver.hpp"
#include "actors/replication/sender_pool.hpp"
#include "actors/replication/stages.hpp"
#include "runtime/jobs/ownership.hpp"

namespace dunlin::replication {
namespace {

constexpr milliseconds order_patience = 35s;
constexpr auto replication_job = "replicate";

class replicator final : public replicator_shell::base {
public:
  replicator(caf::actor_config& config, replicator_options options)
      : replicator_shell::base(config), at_(std::in_place, this, std::move(options)) {}

  const char* name() const override { return "replicator"; }
  void on_exit() override {
    jobs_.clear();
    at_.reset();
  }

  behavior_type make_behavior() override {
    at_->on_pair_changed = [this] {
      if (ships()) at_->work.wake(replication_job);
    };
    at_->own_state = [this] { return state(); };
    if (at_->options.calls) at_->work.start(release_holds(*at_));
    if (ships())
      at_->work.add({.name = replication_job,
                     .pace = {.interval = look_interval()},
                     .step = std::bind_front(&replicator::supervise, this)});
    return {
        [this](const ReplicationOrder& order) { return at_->work.respond(answer(order)); },
        [this](const GetNodeState&) { return state(); },
        [this](const Transfer& order) { return at_->work.respond(at_->senders->help(order)); },
        [this](const shipment_call& call) {
          at_->work.start(answer_gate(*at_, call.exchange));
          at_->work.tidy();
        },
        [this](const errand_turn& turn) { at_->work.take(turn); },
    };
  }

private:
  bool ships() const { return static_cast<bool>(at_->options.cluster->coordinator); }

  /// Only the orders about standbys wait for this.
  milliseconds look_interval() const {
    return at_->options.calls ? 500ms : jobs_.empty() ? 5000ms : 1000ms;
  }

  NodeState state() const {
    NodeState own;
    if (const auto held = at_->options.holds->all()) {
      own.set_knows_holds(true);
      own.mutable_held()->Assign(held->begin(), held->end());
    }
    for (const auto& [id, work] : jobs_)
      for (const auto& [lane, one] : work->failures) {
        auto& error = *own.add_errors();
        error.set_bucket_id(work->pair.bucket_id());
        error.set_lane(lane);
        error.set_text(one.why);
      }
    return own;
  }

  /// A salvage may take long. It goes on in the background, and the caller repeats the order.
  task<ReplicationReport> answer(const ReplicationOrder& order) {
    if (order.action() != ReplicationOrder::STRANDED) return carry_out(*at_, order);
    ReplicationReport running;
    running.set_running(true);
    return at_->work.run_long({.key = order.SerializeAsString(), .patience = order_patience},
                              carry_out(*at_, order), running);
  }

  task<void> assign_jobs() {
    const auto all = co_await at_->list_root();
    show_abandoned(*at_, all);
    std::map<std::string, Pair> wanted;
    for (const auto& pair : all.pairs())
      wanted[fmt::format("{}{}", pair.bucket_id(), pair.revision())] = pair;
    for (const auto& bucket : all.with_rules()) {
      wanted[bucket.id()].set_bucket_id(bucket.id());
      wanted[bucket.id()].set_name(bucket.name());
    }
    std::erase_if(wanted, [&, workers = at_->options.workers()](const auto& one) {
      return !jobs::is_owner(at_->options.cluster->node, workers, one.second.bucket_id());
    });
    for (const auto& [id, work] : jobs_)
      if (!wanted.contains(id)) work->is_stopped = true;
    std::erase_if(jobs_, [](const auto& one) { return one.second->is_stopped; });
    for (const auto& [id, pair] : wanted)
      if (auto& work = jobs_[id]; !work) {
        work = std::make_shared<job>(*at_, pair);
        (pair.stage() == Pair::NO_STAGE ? start_rule_job : start_standby_job)(work);
      }
  }

  /// Starts and stops the pipelines of this node's buckets, and reports for all of them.
  task<void> supervise(jobs::progress& run) {
    const auto had_jobs = !jobs_.empty();
    auto assigning = run.attempt("", assign_jobs());
    co_await assigning;
    if (had_jobs) show_jobs(*at_, jobs_, run);
    run.add(std::exchange(at_->shipped_keys, 0), std::exchange(at_->shipped_bytes, 0));
    run.idle = jobs_.empty();
    run.next_pause = look_interval();
  }

  std::optional<site> at_;
  std::map<std::string, job_ptr> jobs_;
};

}  // namespace

replicator_handles spawn_replicator(caf::actor_system& system, replicator_options options) {
  const replicator_shell actor = system.spawn<replicator>(std::move(options));
  return {actor, actor, actor, [actor](http::exchange_ptr exchange) {
            caf::anon_send(actor, shipment_call{std::move(exchange)});
          }};
}

}  // namespace dunlin::replication
