#include "apps/cluster_view/cluster_troubles.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace dunlin::commands {

namespace {

std::string lost_majorities(const cluster_view& view, const std::vector<node_answer>& answers) {
  std::map<partition_id, std::size_t> voting;  // of partitions of which a replica has data
  for (const auto& answer : answers)
    if (answer.status)
      for (const auto& replica : answer.status->partitions)
        if (!replica.learner && replica.term > 0) ++voting[replica.id];
  const auto lost = std::ranges::count_if(view.partitions, [&](const partition_view& one) {
    return !one.leader && voting.contains(one.id) && voting.at(one.id) <= one.replicas.size() / 2;
  });
  if (lost == 0) return {};
  return fmt::format(
      "a majority is gone in {} of {} partitions: start the missing nodes with their folders or, "
      "if "
      "those are lost for good, see `dunlin recover --plan`",
      lost, view.partitions.size());
}

std::string unlisted_members(const cluster_view& view, const std::vector<node_answer>& answers,
                             const std::vector<node_id>& holders) {
  std::set<node_id> members{holders.begin(), holders.end()}, reached;
  for (const auto& partition : view.partitions)
    members.insert(partition.replicas.begin(), partition.replicas.end());
  for (const auto& answer : answers) {
    if (!answer.status) continue;
    for (const auto& peer : answer.status->peers)
      if (peer.connected) reached.insert(peer.node);
  }
  for (const auto& node : view.nodes)
    members.erase(node.name);
  std::vector<std::string> named;
  for (const auto& name : members)
    named.push_back(name + (reached.contains(name) ? " (not checked)" : " (down)"));
  if (named.empty()) return {};
  return fmt::format("the topology file lacks members that hold data: {}", fmt::join(named, ", "));
}

std::string missing_sealing_keys(const cluster_view& view) {
  std::set<std::string> missing;
  std::set<node_id> nodes;
  for (const auto& key : view.needed_sealing_keys)
    for (const auto& node : view.nodes)
      if (node.sealing_keys && std::ranges::count(*node.sealing_keys, key) == 0) {
        missing.insert(key);
        nodes.insert(node.name);
      }
  if (missing.empty()) return {};
  return fmt::format(
      "stored objects need sealing key {}, which the file sealing-keys lacks on {}: put it back "
      "and "
      "run `dunlin restart`, or delete those objects",
      fmt::join(missing, ", "), fmt::join(nodes, ", "));
}

}  // namespace

std::vector<std::string> cluster_troubles(const cluster_view& view,
                                          const std::vector<node_answer>& answers,
                                          const std::vector<node_id>& holders) {
  std::vector<std::string> all{lost_majorities(view, answers),
                               unlisted_members(view, answers, holders),
                               missing_sealing_keys(view)};
  if (view.facts.restoring)
    all.emplace_back(
        "a restore is not finished: if it was interrupted, run `dunlin restore` again");
  std::erase(all, "");
  return all;
}

}  // namespace dunlin::commands
