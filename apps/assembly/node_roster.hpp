/// NODE ROSTER: the nodes of the cluster as one of them knows them: those of its file, those that
/// have joined, and the members of its map. Thread safe.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/topology/topology.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace dunlin::assembly {

class node_roster {
public:
  explicit node_roster(std::vector<topology::node> of_file) : nodes_{std::move(of_file)} {}

  /// Without those that have been removed.
  std::vector<topology::node> all() const;
  std::optional<topology::node> find(const node_id& name) const;
  bool is_removed(const node_id& name) const;
  /// Whether it belongs to a pool and is not in use. It may then be switched off.
  bool is_spare(const node_id& name) const;
  /// That are in service.
  std::vector<node_id> queues() const;

  /// True: it is new. ec::refused: it has other roles than access and balancer, or its name is
  /// another node's.
  result<bool> join(const topology::node& node);

  /// Answers the nodes that are new, or are elsewhere. What the file says of a node counts until a
  /// map changes it.
  std::vector<topology::node> follow(const v1::ClusterMap& map);

private:
  mutable std::mutex guard_;
  std::vector<topology::node> nodes_;
  std::map<node_id, std::string> mapped_;  // Member.about in the last map
  std::set<node_id> resting_, removed_;
};

}  // namespace dunlin::assembly
