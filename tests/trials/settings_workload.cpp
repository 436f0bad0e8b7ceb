#include "tests/trials/settings_workload.hpp"

#include "messages/cluster_map.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/trials/role_orders.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using cluster_settings::SettingsOrder;
using cluster_settings::SettingsReport;

/// A node that reaches the root partition follows a change within 10 s (docs/settings.md).
static constexpr auto settings_bound = 12s;

void give_settings_order(virtual_cluster& in, const node_id& through, const SettingsOrder& order,
                         const std::function<void(const SettingsReport&)>& done) {
  using cluster_settings::desk_actor;
  const auto desk = in.runs(through)
                        ? in.roles(through).find<desk_actor>(cluster_settings::desk_role)
                        : desk_actor();
  order_role<SettingsReport>(in, desk, order, {}, done);
}

SettingsReport change_settings(virtual_cluster& in,
                               const std::map<std::string, std::string>& values) {
  SettingsOrder order;
  for (const auto& [key, value] : values)
    if (value.empty())
      order.add_unset(key);
    else
      (*order.mutable_set())[key] = value;
  auto report = wait_for_callback<SettingsReport>(
      in, [&](const auto& done) { give_settings_order(in, in.nodes().front(), order, done); });
  if (!report.refusal().empty()) throw std::runtime_error(report.refusal());
  return report;
}

settings_workload::settings_workload(virtual_cluster& cluster)
    : cluster_(cluster),
      random_(cluster.seed() + 9494),
      counters_{counter{"objects.scrub_interval", "ms",
                        [](const topology::settings& of) {
                          return static_cast<std::uint64_t>(of.scrub_interval.count());
                        }},
                counter{"objects.recode_per_second", "",
                        [](const topology::settings& of) { return of.recode_per_second; }}} {}

void settings_workload::work() {
  constexpr std::uint64_t looks_per_change = 10;
  look();
  if (random_() % looks_per_change == 0) change(counters_.at(random_() % counters_.size()));
}

void settings_workload::change(counter& what) {
  const auto number = what.writes.size();
  what.writes.push_back({cluster_.time().now()});
  SettingsOrder order;
  (*order.mutable_set())[what.key] =
      std::to_string(what.read(cluster_.topology().options) + number) + what.unit;
  const auto nodes = cluster_.nodes();
  ++open_orders_;
  give_settings_order(cluster_, nodes[random_() % nodes.size()], order,
                      [this, &what, number](const SettingsReport& report) {
                        --open_orders_;
                        refusal_ = report.refusal();
                        if (refusal_.empty()) acknowledge(what.writes[number], report);
                      });
}

void settings_workload::acknowledge(write& done, const SettingsReport& report) {
  DUNLIN_REACHED("settings.changed");
  done.acknowledged = cluster_.time().now();
  for (const auto& one : report.nodes()) {
    if (!one.is_current()) continue;
    done.current.insert(one.name());
    auto& through = lives_[one.name()].knows_through;
    through = std::max(through, done.began);
  }
}

void settings_workload::look() {
  using revision = std::shared_ptr<const std::atomic<std::uint64_t>>;
  for (const auto& name : cluster_.nodes()) {
    if (!cluster_.runs(name)) continue;
    auto& known = lives_[name];
    if (const auto now = cluster_.running(name).incarnation(); now != known.incarnation)
      known = {now, looked_at_};
    const auto in_force = cluster_.roles(name).find<revision>(cluster_settings::revision_name);
    if (!in_force || *in_force == 0) continue;
    for (const auto& one : counters_)
      check(name, one, known.knows_through);
  }
  looked_at_ = cluster_.time().now();
}

/// A write without an acknowledgement may take effect at any later time.
void settings_workload::check(const node_id& name, const counter& what, time knows_through) {
  const auto number =
      what.read(*cluster_.running(name).settings()->get()) - what.read(cluster_.topology().options);
  const auto replaces_it = [&](const write& one) {
    return one.began >= what.writes[number].acknowledged && &one != &what.writes[number] &&
           (one.acknowledged <= knows_through || one.current.contains(name));
  };
  if (number >= what.writes.size())
    mistakes_.insert(fmt::format("{} has a value of {} that nobody has set", name, what.key));
  else if (std::ranges::any_of(what.writes, replaces_it))
    mistakes_.insert(fmt::format("{} has value {} of {}, though it must know a later one", name,
                                 number, what.key));
}

std::vector<std::string> settings_workload::finish() {
  const auto settle = [this] {
    cluster_.time().run_until([this] { return open_orders_ == 0; }, 60s);
  };
  const auto expect_everywhere = [this] {
    const auto since = cluster_.time().now();
    cluster_.time().run_for(settings_bound);
    const auto map = cluster_.layout();
    for (const auto& name : cluster_.nodes()) {
      const auto* member = maps::find_member(map, name);
      if (!cluster_.runs(name) || (member && member->state() == v1::Member::REMOVED)) continue;
      for (const auto& one : counters_)
        check(name, one, since);
    }
  };
  settle();
  expect_everywhere();
  const auto is_upgraded = std::ranges::all_of(cluster_.nodes(), [this](const node_id& name) {
    return cluster_.release(name) == newest_release;
  });
  constexpr int attempts_max = 10;
  for (int attempt = 1; is_upgraded; ++attempt) {
    look();
    change(counters_.front());
    settle();
    if (refusal_.empty()) break;
    if (attempt == attempts_max) return {"a change is refused after the faults: " + refusal_};
    cluster_.time().run_for(1s);
  }
  look();
  return {mistakes_.begin(), mistakes_.end()};
}

}  // namespace dunlin::testkit
