#include "apps/cluster_view/access_view.hpp"

#include "messages/releases.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace dunlin::commands {

namespace {

/// While keys are changed some have a further one with which nobody seals yet: that is no trouble.
void compare_keys(node_view& node, const std::vector<node_view>& all) {
  const auto lacks = [&](const std::string& key) {
    return std::ranges::count(*node.sealing_keys, key) == 0;
  };
  const node_view* has_more = nullptr;
  for (const auto& other : all) {
    if (!other.sealing_keys || other.sealing_keys->empty()) continue;
    if (lacks(other.sealing_keys->front()))
      return node.troubles.push_back(
          {"sealing_keys", fmt::format("it cannot read what {} encrypts: merge both nodes' "
                                       "sealing-keys files, and restart them",
                                       other.name)});
    if (!has_more && std::ranges::any_of(*other.sealing_keys, lacks)) has_more = &other;
  }
  if (has_more)
    node.warnings.push_back(fmt::format(
        "its file sealing-keys lacks a key that {} has; copy that file here and restart the node",
        has_more->name));
}

/// The first one does not tell its version.
std::uint32_t release_run_by(const node_view& node) {
  std::uint32_t release = 0;
  std::from_chars(node.version.data(), node.version.data() + node.version.size(), release);
  return release;
}

}  // namespace

void compare_access_nodes(cluster_view& view) {
  const bool upgraded = std::ranges::any_of(view.partitions, [](const partition_view& one) {
    return one.release >= release_of_versions;
  });
  for (auto& node : view.nodes) {
    if (node.state == "down" || !node.is_member() || !node.has_role("access")) continue;
    if (node.sealing_keys) compare_keys(node, view.nodes);
    if (upgraded && release_run_by(node) < release_of_versions)
      node.warnings.push_back(
          "its release cannot decrypt objects or apply group policies: upgrade it before anyone "
          "uses those features");
  }
}

}  // namespace dunlin::commands
