#include "actors/file_manager/file_manager.hpp"

#include "actors/file_manager/janitor.hpp"
#include "runtime/jobs/context.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin::files {

namespace {

using manager_shell = manager_actor::extend<caf::reacts_to<errand_turn>>;

constexpr int rounds_per_lease = 6;
constexpr std::chrono::seconds claim_timeout{20};

class file_manager final : public manager_shell::base {
public:
  file_manager(caf::actor_config& config, manager_options options)
      : manager_shell::base(config), options_(std::move(options)) {
    options_.orders.claim = [this](v1::BucketRecord bucket) { return claim(std::move(bucket)); };
  }

  const char* name() const override { return "file_manager"; }

  void on_exit() override {
    work_.reset();
    options_ = {};
  }

  behavior_type make_behavior() override {
    return {
        [this](const BucketOrder& order) {
          auto promise = make_response_promise<BucketReport>();
          work_->start(answer(order, promise));
          work_->tidy();
          return promise;
        },
        [this](const root_leader& now) {
          const auto term = now.is_this_node ? now.term : 0;
          if (term == 0) show_closed({});
          if (std::exchange(led_term_, term) != term && term != 0) work_->start(clean(term));
        },
        [this](const classes::manager_actor& other) {
          options_.orders.prepare = [this, other](classes::ClassOrder order) {
            return answered(
                work_->request<classes::ClassReport>(other, 2 * claim_timeout, std::move(order)));
          };
        },
        [this](const errand_turn& turn) { work_->take(turn); },
    };
  }

private:
  cluster_io::actor_client new_client() {
    return {this, options_.cluster, "", [this] { work_->tidy(); }};
  }

  task<bool> claim(v1::BucketRecord bucket) {
    auto asking = answered(work_->request<envoy_answer>(
        options_.envoy, claim_timeout, envoy_wish{envoy_wish::kind::claim, std::move(bucket)}));
    const auto said = co_await asking;
    co_return said.granted;
  }

  task<void> answer(BucketOrder order, caf::typed_response_promise<BucketReport> promise) {
    auto cluster = new_client();
    auto report = co_await carry_out(cluster, options_.orders, order);
    promise.deliver(std::move(report));
  }

  /// Each term has a new janitor, so all leases begin again after an election.
  task<void> clean(std::uint64_t term) {
    const auto interval = options_.lease / rounds_per_lease;
    const auto cleaner = std::make_shared<janitor>(interval, *options_.counts);
    for (work_->start(watch_chains(term, cleaner));;) {
      auto pausing = work_->sleep(interval);
      co_await pausing;
      if (led_term_ != term) co_return;
      auto cluster = new_client();
      co_await cleaner->run_round(cluster);
      if (led_term_ == term) show_closed(cleaner->buckets());
      for (const auto& bucket : cleaner->buckets())
        co_await tune_if_due(cluster, bucket);
    }
  }

  task<void> watch_chains(std::uint64_t term, std::shared_ptr<janitor> cleaner) {
    for (;;) {
      auto pausing = work_->sleep(chain_watch::interval);
      co_await pausing;
      if (led_term_ != term) co_return;
      auto cluster = new_client();
      const auto map = options_.cluster->map->get();
      const auto has_cuts = map && std::ranges::any_of(map->partitions(), [](const auto& one) {
                              return !one.from().empty();
                            });
      co_await cleaner->chains.run_round(cluster, has_cuts);
    }
  }

  /// This also lets a bucket of release 12 spread, once the cluster is upgraded.
  task<void> tune_if_due(cluster_client& cluster, const v1::BucketRecord& bucket) const {
    const auto settings = settings_of(bucket);
    if (settings.restoring() || (!settings.auto_tune() && settings.leaf_entries() != 0)) co_return;
    BucketOrder order;
    order.set_action(BucketOrder::TUNE);
    order.set_bucket(bucket.name());
    order.set_apply(settings.auto_tune());
    const auto report = co_await carry_out(cluster, options_.orders, order);
    if (!report.refusal().empty() && !report.for_now())
      log::warn("files.tuning_refused", {{"bucket", bucket.name()}, {"reason", report.refusal()}});
  }

  void show_closed(const std::vector<v1::BucketRecord>& buckets) const {
    constexpr auto about = "closed file buckets";
    for (const auto& one : buckets) {
      if (settings_of(one).restoring())
        return options_.board->post(
            about, notices::weight::trouble,
            "the file bucket " + one.name() +
                " is closed until its restore has finished; if none is running, "
                "repeat it or delete the bucket");
      if (settings_of(one).conversion() != FileSettings::DONE)
        return options_.board->post(about, notices::weight::trouble,
                                    "the bucket " + one.name() +
                                        " refuses writes until its conversion has finished; if "
                                        "none is running, repeat `dunlin bucket convert`");
    }
    options_.board->withdraw(about);
  }

  manager_options options_;
  std::optional<jobs::context> work_{std::in_place, this};
  std::uint64_t led_term_ = 0;
};

}  // namespace

manager_actor spawn_manager(caf::actor_system& system, manager_options options) {
  return system.spawn<file_manager, caf::lazy_init>(std::move(options));
}

}  // namespace dunlin::files
