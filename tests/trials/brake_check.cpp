#include "tests/trials/brake_check.hpp"

#include "tests/trials/page_ledger.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

namespace {

using namespace std::chrono_literals;

/// Of which most storage nodes have far more than sweepers take for uploads that broke off.
constexpr int objects = 400;
/// A node with fewer pages of them may lose these, rightly.
constexpr std::size_t pages_min = 150;

std::string any_running(const virtual_cluster& cluster) {
  for (const auto& name : cluster.access_nodes())
    if (cluster.runs(name)) return name;
  return cluster.access_nodes().front();
}

std::vector<std::string> object_rows(kv_store& state) {
  std::vector<std::string> rows;
  state.scan(table::objects, "", [&](std::string_view row, std::string_view) {
    rows.emplace_back(row);
    return true;
  });
  return rows;
}

/// In the first partition that has so many: brakes are by partition, and the bucket may lie in two.
void forget_objects(virtual_cluster& cluster) {
  for (const auto id : cluster.bucket_partitions()) {
    auto forgot = false;
    for (const auto& name : cluster.nodes()) {
      const auto state = cluster.state(name, id);
      if (!state) continue;
      const auto rows = object_rows(*state);
      if (rows.size() < objects / 2) continue;
      forgot = true;
      for (const auto& row : rows)
        state->erase(table::objects, row);
    }
    if (forgot) return;
  }
}

/// By node, those that `before` names and `after` does not: what was garbage already may go.
std::map<node_id, std::size_t> forgotten_pages(virtual_cluster& cluster, const page_ledger& before,
                                               const page_ledger& after) {
  std::map<node_id, std::size_t> held;
  for (const auto& page : unnamed_pages(cluster, after))
    if (const auto named = before.named.find(page.replica_set);
        named != before.named.end() && named->second.contains(page.page))
      ++held[page.node];
  return held;
}

}  // namespace

std::vector<std::string> check_brake(virtual_cluster& cluster, const std::string& bucket) {
  const auto& tuning = cluster.shape().tuning;
  const auto through = any_running(cluster);
  // A smaller object would lie in its row, and have no page.
  const std::string body(cluster.topology().options.small_bytes + 1, 'x');
  for (int i = 0; i < objects; ++i)
    cluster.call(through, "PUT", fmt::format("/{}/forgotten-{}", bucket, i), "", body);
  // All are old enough at once: few strangers would be no sign of anything.
  cluster.time().run_for(tuning.orphan_age + 2s);
  const auto known = read_ledger(cluster);
  forget_objects(cluster);
  const auto left = read_ledger(cluster);
  const auto before = forgotten_pages(cluster, known, left);
  const auto a_sweep = 2 * tuning.sweep_interval + cluster.topology().options.replica_sets * 1s;
  cluster.time().run_for(4 * a_sweep + tuning.garbage_grace);
  auto after = forgotten_pages(cluster, known, left);
  std::vector<std::string> wrong;
  for (const auto& [node, pages] : before)
    if (pages >= pages_min && after[node] < pages)
      wrong.push_back(fmt::format("{} has freed {} of {} pages that their partition has forgotten",
                                  node, pages - after[node], pages));
  return wrong;
}

}  // namespace dunlin::testkit
