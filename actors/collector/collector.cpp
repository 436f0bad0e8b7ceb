#include "actors/collector/collector.hpp"

#include "actors/collector/collector_jobs.hpp"
#include "actors/collector/garbage_collector.hpp"
#include "actors/collector/orphan_sweeper.hpp"

namespace dunlin {
namespace {

using job_collector_shell = collector_actor::extend<caf::reacts_to<errand_turn>>;

class job_collector final : public job_collector_shell::base {
public:
  using job_factory = jobs::job (*)(jobs::context&, const collector_options&);

  job_collector(caf::actor_config& config, collector_options options, job_factory declare)
      : job_collector_shell::base(config), options_(std::move(options)), declare_(declare) {}

  const char* name() const override { return "collector"; }

  void on_exit() override {
    work_.reset();
    options_ = {};
  }

  behavior_type make_behavior() override {
    work_.emplace(this, jobs::cluster_access(options_.map.router, options_.timeout / 2),
                  options_.job_states, options_.random);
    const auto job = declare_(*work_, options_);
    work_->add(job);
    return {
        [this, name = job.name](caf::tick_atom) { work_->wake(name); },
        [this](const errand_turn& turn) { work_->take(turn); },
    };
  }

private:
  collector_options options_;
  job_factory declare_;
  std::optional<jobs::runner> work_;
};

}  // namespace

coro::task<shared_map> collector::known_map(jobs::context& work, const collector_options& options) {
  auto asking = work.outside<result<shared_map>>([&](const auto& done) {
    ask_for_map(work.actor(), options.map, options.timeout, 0, done,
                [done](const caf::error& why) { done(code_of(why)); });
  });
  return jobs::granted(std::move(asking), "the cluster map is not known");
}

collector_actor spawn_deletion_resumer(caf::actor_system& system,
                                       const collector_options& options) {
  return system.spawn<job_collector>(options, &collector::deletion_job);
}

collector_actor spawn_expirer(caf::actor_system& system, const collector_options& options) {
  return system.spawn<job_collector>(options, &collector::expiry_job);
}

std::vector<collector_actor> spawn_collectors(caf::actor_system& system,
                                              const collector_options& options) {
  return {system.spawn(garbage_collector, options), system.spawn(orphan_sweeper, options),
          spawn_deletion_resumer(system, options), spawn_expirer(system, options)};
}

}  // namespace dunlin
