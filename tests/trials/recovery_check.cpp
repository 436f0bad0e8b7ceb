#include "tests/trials/recovery_check.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;

v1::RecoveryPlan recover_fully(virtual_cluster& cluster, const std::vector<node_id>& lost) {
  v1::RecoveryPlan left;
  for (auto steps = 0; steps < 60; ++steps) {
    left = cluster.recover(cluster.partition_nodes(0).front(), lost);
    if (left.refusal().empty() && left.partitions().empty()) break;
    cluster.time().run_for(1s);
  }
  return left;
}

std::vector<std::string> check_recovery(virtual_cluster& cluster, const std::string& bucket) {
  const auto call = [&](const std::string& method, const std::string& path) {
    auto heard = cluster.call(cluster.access_nodes().front(), method, path);
    for (auto tries = 0; heard.status != 200 && tries < 10; ++tries) {
      cluster.time().run_for(1s);
      heard = cluster.call(cluster.access_nodes().front(), method, path);
    }
    return heard;
  };
  const auto before = call("GET", "/" + bucket);
  auto lost = cluster.partition_nodes(0);
  lost.resize(lost.size() / 2 + 1);
  const auto former = cluster.image_of(lost.back());
  for (const auto& name : lost) {
    cluster.replace_disk(name);
    cluster.renew_file(name);
  }
  cluster.start_all();
  cluster.time().run_for(10s);
  if (!cluster.leader_of(0).empty()) return {"the root partition has a leader without a majority"};
  if (const auto left = recover_fully(cluster, lost);
      !left.partitions().empty() || !left.refusal().empty())
    return {"it does not end: " + left.ShortDebugString()};
  if (!cluster.wait_until_ready(30s)) return {"not every node is ready afterwards"};
  auto mistakes = cluster.violations();
  if (const auto after = call("GET", "/" + bucket);
      after.status != 200 || after.body != before.body)
    mistakes.push_back(fmt::format("{} lists other objects afterwards ({})", bucket, after.status));
  if (const auto status = call("PUT", "/" + bucket + "/recovered").status; status != 200)
    mistakes.push_back(fmt::format("a write answers {} afterwards", status));
  cluster.crash(lost.back());
  if (cluster.try_folder(lost.back(), *former.folder).empty())
    mistakes.push_back(lost.back() + " takes the folder that was given up");
  return mistakes;
}

}  // namespace dunlin::testkit
