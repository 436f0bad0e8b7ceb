/// RAFT WATCH: Raft's safety properties over all partitions of a virtual cluster, after every step
/// of every replica (Q1, U4).
#pragma once

#include "actors/partition/raft/raft_core.hpp"
#include "actors/partition/raft/raft_invariants.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace dunlin::testkit {

class raft_watch {
public:
  void step(const node_id& node, partition_id partition, const raft::raft_core& core,
            const raft::ready& work) {
    auto& invariants = partitions_[partition];
    // A partition that has left the node and comes back is another replica.
    if (const auto was = std::exchange(lives_[{node, partition}], core.life());
        was != 0 && was != core.life()) {
      invariants.renewed(node);
      fresh_.erase({node, partition});
    }
    // The first step of a life: what was not on disk may be gone.
    if (fresh_.insert({node, partition}).second)
      invariants.restarted(node, core.applied());
    else if (work.reset)
      invariants.installed(node, *work.reset, {});
    for (const auto& message : work.messages)
      invariants.sent(message);
    invariants.observe(node, core);
    if (core.leads())
      leaders_[partition].insert(node);
    else
      leaders_[partition].erase(node);
    for (const auto& entry : work.committed)
      invariants.applied(node, entry);
  }

  void crashed(const node_id& node) {
    std::erase_if(fresh_, [&](const auto& one) { return one.first == node; });
    for (auto& [id, leaders] : leaders_)
      leaders.erase(node);
  }

  /// A recovery gives up committed entries, but only in partitions that have no leader.
  void forget_leaderless() {
    std::erase_if(partitions_, [&](const auto& one) {
      return leaders_[one.first].empty() && one.second.violations().empty();
    });
    std::erase_if(fresh_, [&](const auto& one) { return !partitions_.contains(one.second); });
  }

  /// Its disk was replaced by an empty one.
  void renewed(const node_id& node) {
    crashed(node);
    for (auto& [id, invariants] : partitions_)
      invariants.renewed(node);
  }

  std::vector<std::string> violations() const {
    std::vector<std::string> all;
    for (const auto& [id, invariants] : partitions_)
      for (const auto& text : invariants.violations())
        all.push_back("partition " + std::to_string(id) + ": " + text);
    return all;
  }

private:
  std::map<partition_id, raft::raft_invariants> partitions_;
  std::map<partition_id, std::set<node_id>> leaders_;
  std::set<std::pair<node_id, partition_id>> fresh_;
  std::map<std::pair<node_id, partition_id>, raft::life_t> lives_;
};

}  // namespace dunlin::testkit
