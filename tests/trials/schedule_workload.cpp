#include "tests/trials/schedule_workload.hpp"

#include "runtime/observe/reached.hpp"
#include "tests/trials/role_orders.hpp"
#include "tests/trials/settings_workload.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

static constexpr std::uint64_t seeds_per_schedule = 3;

schedule_workload::schedule_workload(virtual_cluster& cluster)
    : cluster_(cluster),
      random_(cluster.seed() + 9797),
      is_active_(random_() % seeds_per_schedule == 0) {}

void schedule_workload::equip_nodes() {
  for (const auto& name : cluster_.nodes()) {
    if (!cluster_.runs(name)) continue;
    const auto slot = cluster_.roles(name).find<backup_job::worker_slot>(backup_job::worker_role);
    if (slot && !*slot->get()) slot->set([this, name](const auto& run) { begin_run(name, run); });
  }
}

void schedule_workload::begin_run(const node_id& node,
                                  const std::shared_ptr<backup_job::shared_run>& run) {
  DUNLIN_REACHED("backup.scheduled_run_began");
  const auto number = run->state.begun_runs();
  if (const auto [known, is_new] = runs_.emplace(number, node); !is_new)
    mistakes_.push_back(fmt::format("{} and {} have begun run {}", known->second, node, number));
  cluster_.time().events().after(std::chrono::milliseconds(random_() % 4000), [this, run] {
    backup_job::Outcome outcome;
    outcome.set_verified(true);
    outcome.mutable_written()->set_taken_ms(cluster_.wall_ms());
    run->outcome.set(outcome);
  });
}

void schedule_workload::work() {
  if (!is_active_) return;
  equip_nodes();
  if (is_scheduled_ || std::exchange(is_ordering_, true)) return;
  cluster_settings::SettingsOrder order;
  (*order.mutable_set())["backup.to"] = "/archive";
  (*order.mutable_set())["backup.every"] = "5s";
  const auto nodes = cluster_.nodes();
  give_settings_order(cluster_, nodes[random_() % nodes.size()], order, [this](const auto& report) {
    is_ordering_ = false;
    is_scheduled_ = report.refusal().empty();
  });
}

std::vector<std::string> schedule_workload::finish(bool had_wrong_clocks) {
  constexpr auto bound = 70s;  // a lost lease, and two runs with their head starts
  if (!is_active_) return {};
  equip_nodes();
  // The second run proves that the end of the first was recorded.
  const auto has_gone_on = [this, before = runs_.size()] { return runs_.size() >= before + 2; };
  if (is_scheduled_ && !had_wrong_clocks && !cluster_.time().run_until(has_gone_on, bound))
    mistakes_.emplace_back("the schedule does not go on after the faults");
  cluster_settings::SettingsOrder order;
  order.add_unset("backup");
  wait_for_callback<cluster_settings::SettingsReport>(cluster_, [&](const auto& done) {
    give_settings_order(cluster_, cluster_.any_access_node(random_), order, done);
  });
  return mistakes_;
}

}  // namespace dunlin::testkit
