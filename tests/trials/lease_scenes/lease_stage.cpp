#include "tests/trials/lease_scenes/lease_stage.hpp"

#include "runtime/observe/reached.hpp"
#include "tests/trials/directed/steps.hpp"

#include <utility>

namespace dunlin::testkit {

using namespace std::chrono_literals;

lease_stage::lease_stage(virtual_cluster& world, const lease_setting& given, node_id holder_node,
                         node_id writer_node, std::vector<node_id> all_nodes)
    : cluster(world),
      setting(given),
      holder(std::move(holder_node)),
      writer(std::move(writer_node)),
      items(cluster, {holder, writer}),
      all_nodes_(std::move(all_nodes)) {
  if (setting.kind == quiet_kind::object)
    items.add_object(object_path);
  else
    items.add_file(setting.kind, "work");
  for (auto left = setting.earlier_changes; left > 0; --left)
    change();
}

void lease_stage::slow_clocks(const std::set<node_id>& slow) {
  if (!setting.has_drift) return;
  for (const auto& name : all_nodes_)
    cluster.set_clock(name, {}, slow.contains(name) ? -300'000 : 330'000);
}

void lease_stage::cut_off(const std::set<node_id>& side) {
  std::set<node_id> others;
  for (const auto& name : all_nodes_)
    if (!side.contains(name)) others.insert(name);
  cluster.network().split(side, others);
}

// Two seconds of the slowest clock last 2.9 s.
void lease_stage::wait_until_quiet() {
  cluster.time().run_for(setting.has_drift ? 3500ms : 2500ms);
}

bool lease_stage::hits_lease(std::chrono::milliseconds within) {
  const auto& hits = reached_at<"lease.hit">::place;
  const auto before = hits.times();
  for (auto left = within; left > 0ms && hits.times() == before; left -= 10ms) {
    items.read(item, holder);
    cluster.time().run_for(10ms);
  }
  return hits.times() > before;
}

void lease_stage::lend() {
  wait_until_quiet();
  // The first hit may be on a directory above the item.
  for (auto round = 0; round < 2; ++round)
    directed::require(hits_lease(3s), "get an answer from a lease");
}

void lease_stage::read_until(const std::function<bool()>& holds, const std::string& what) {
  const auto end = cluster.time().now() + 30s;
  while (!cluster.time().run_until(holds, 40ms)) {
    directed::require(cluster.time().now() < end, what);
    items.read_everywhere(item);
  }
}

void lease_stage::flap_until(const std::function<bool()>& holds, const std::string& what) {
  const auto end = cluster.time().now() + 120s;
  for (cut_off({holder}); !cluster.time().run_until(holds, 150ms); cut_off({holder})) {
    directed::require(cluster.time().now() < end, what);
    cluster.network().heal_all();
    items.read(item, holder);
    cluster.time().run_for(5ms);
  }
}

void lease_stage::change() {
  for (auto tries = 0; tries < 5; ++tries) {
    items.change(item, writer);
    read_until([this] { return !items.is_changing(item); }, "get an answer to its change");
    if (items.has_changed(item)) return cluster.time().run_for(5ms);
  }
  directed::require(false, "change its item");
}

void lease_stage::finish() {
  cluster.network().heal_all();
  const auto is_idle = [this] { return items.is_idle(); };
  cluster.time().run_until(is_idle, 40s);
  items.read_everywhere(item);
  directed::require(cluster.time().run_until(is_idle, 40s), "finish its reads");
}

}  // namespace dunlin::testkit
