#include "apps/dunlin/rollout.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace dunlin::commands {

namespace {

bool has_role(const node_view& node, std::string_view role) {
  return std::ranges::count(node.roles, role) > 0;
}

std::vector<std::string> outages_of(const topology::cluster& of, const cluster_view& now) {
  std::vector<std::string> all;
  const auto with = [&](std::string_view role) {
    return std::ranges::count_if(now.nodes, [&](const node_view& one) {
      return one.state != "removed" && one.state != "spare" && has_role(one, role);
    });
  };
  if (of.options.partition_replicas < 3)
    all.emplace_back(
        "with fewer than 3 replicas of metadata, requests wait or fail while one restarts");
  if (std::cmp_less_equal(with("storage"), of.options.write_quorum))
    all.emplace_back("no storage node can be spared: writes fail while one restarts");
  if (with("access") < 2)
    all.emplace_back("there is one access node: requests fail while it restarts");
  return all;
}

std::vector<std::string> later_releases(const cluster_view& now, std::string_view version) {
  std::vector<std::string> all;
  const auto own = release_of(version);
  const auto later = std::ranges::find_if(
      now.partitions, [&](const partition_view& one) { return one.release > own; });
  if (later != now.partitions.end())
    all.push_back(fmt::format("partition {} has agreed to release {}, which {} cannot read",
                              later->id, later->release, version));
  return all;
}

/// Paths say nothing where the node has read its file in another place.
void object_to_dropped_disks(const topology::cluster& of, const node_view& node, rollout& plan) {
  const auto* meant = of.find(node.name);
  if (meant == nullptr || node.disks.empty() || node.disks.front().folder != meant->folder) return;
  for (const auto& disk : node.disks)
    if (disk.pages > 0 && disk.folder != meant->folder &&
        std::ranges::count(meant->disks, disk.folder, &topology::page_folder::path) == 0)
      plan.objections.push_back(fmt::format(
          "disk {} of {} has {} pages and is not in {}: name it there with drain = true first",
          disk.folder, node.name, disk.pages, of.file));
}

}  // namespace

std::uint32_t release_of(std::string_view version) {
  std::uint32_t release = 0;
  std::from_chars(version.begin(), version.end(), release);
  return release;
}

rollout plan_rollout(const topology::cluster& of, const cluster_view& now,
                     std::string_view version) {
  rollout plan;
  // Partitions take new commands once their voters know them: then all others have to.
  for (const auto votes : {false, true})
    for (const auto& node : now.nodes)
      if (node.state != "removed" && node.state != "spare" && has_role(node, "database") == votes &&
          (version.empty() || node.version != version))
        plan.order.push_back(node.name);
  if (!version.empty()) plan.objections = later_releases(now, version);
  for (const auto& node : now.nodes)
    object_to_dropped_disks(of, node, plan);
  if (now.health != verdict::ok)
    plan.objections.push_back(
        fmt::format("the cluster is {}: {}", to_string(now.health), now.reason));
  if (!plan.order.empty()) plan.warnings = outages_of(of, now);
  return plan;
}

}  // namespace dunlin::commands
