#include "actors/replication/replicator.hpp"

#include "actors/replication/orders.hpp"
#include "actors/replication/receiver.hpp"
#include "actors/replication/stages.hpp"
#include "messages/bucket_hash.hpp"

namespace dunlin::replication {
namespace {

constexpr milliseconds order_patience = 35s;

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
    at_->on_pair_changed = [this] { look_.ring(); };
    at_->own_state = [this] { return state(); };
    if (at_->options.calls) at_->work.start(release_holds(*at_));
    if (at_->options.cluster->coordinator) at_->work.start(keep_jobs());
    return {
        [this](const ReplicationOrder& order) {
          auto promise = make_response_promise<ReplicationReport>();
          at_->work.start(answer(order, promise));
          at_->work.tidy();
          return promise;
        },
        [this](const GetNodeState&) { return state(); },
        [this](const shipment_call& call) {
          at_->work.start(answer_gate(*at_, call.exchange, callers_));
          at_->work.tidy();
        },
        [this](const errand_turn& turn) { at_->work.take(turn); },
    };
  }

private:
  using later_report = std::shared_ptr<std::optional<ReplicationReport>>;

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

  task<void> run_order(ReplicationOrder order, later_report into) {
    *into = co_await carry_out(*at_, order);
  }

  /// A salvage may take long. It goes on in the background, and the caller repeats the order.
  task<void> answer(ReplicationOrder order,
                    caf::typed_response_promise<ReplicationReport> promise) {
    if (order.action() != ReplicationOrder::STRANDED) {
      auto report = co_await carry_out(*at_, order);
      promise.deliver(std::move(report));
      co_return;
    }
    const auto key = order.SerializeAsString();
    if (!salvages_.contains(key))
      at_->work.start(
          run_order(order, salvages_[key] = std::make_shared<std::optional<ReplicationReport>>()));
    const auto outcome = salvages_[key];
    for (const auto end = at_->work.now() + order_patience; !*outcome && at_->work.now() < end;)
      co_await at_->pause(10ms);
    ReplicationReport running;
    running.set_running(true);
    promise.deliver(outcome->value_or(running));
    std::erase_if(salvages_, [](const auto& one) { return one.second->has_value(); });
  }

  void assign_jobs(const RootReply& all) {
    std::map<std::string, Pair> wanted;
    for (const auto& pair : all.pairs())
      wanted[fmt::format("{}{}", pair.bucket_id(), pair.revision())] = pair;
    for (const auto& bucket : all.with_rules()) {
      wanted[bucket.id()].set_bucket_id(bucket.id());
      wanted[bucket.id()].set_name(bucket.name());
    }
    std::erase_if(wanted, [&, workers = at_->options.workers()](const auto& one) {
      const auto rank = [&](const node_id& node) {
        return bucket_hash(one.second.bucket_id() + node);
      };
      return std::ranges::max(workers, {}, rank) != at_->options.cluster->node;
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

  task<void> keep_jobs() {
    for (;;) {
      // Only the orders about standbys wait for this.
      co_await look_.sleep(at_->options.calls ? 500ms : jobs_.empty() ? 5000ms : 1000ms);
      const auto had_jobs = !jobs_.empty();
      try {
        const auto all = co_await at_->list_root();
        assign_jobs(all);
      } catch (const setback&) {}  // the status shows a root partition that does not answer
      if (had_jobs) show_jobs(*at_, jobs_);
    }
  }

  std::optional<site> at_;
  alarm look_{*at_};
  std::map<std::string, job_ptr> jobs_;
  std::map<std::string, later_report> salvages_;  ///< by their orders
  const occupancy callers_ = std::make_shared<bool>();
};

}  // namespace

replicator_handles spawn_replicator(caf::actor_system& system, replicator_options options) {
  const replicator_shell actor = system.spawn<replicator>(std::move(options));
  return {actor, actor, [actor](http::exchange_ptr exchange) {
            caf::anon_send(actor, shipment_call{std::move(exchange)});
          }};
}

}  // namespace dunlin::replication
