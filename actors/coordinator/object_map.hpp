/// OBJECT MAP: a cluster map, ready for use. The objects that began under it share it. Pure.
#pragma once

#include "actors/coordinator/placement.hpp"
#include "actors/coordinator/read_core.hpp"
#include "messages/classes/policy.hpp"

namespace dunlin {

class object_map {
public:
  explicit object_map(std::shared_ptr<const v1::ClusterMap> of);

  /// Chooses the set for a write that has `length` bytes so far. An external store counts as a set
  /// with one node, and a coded set has its nodes in the order of its columns.
  std::optional<replica_set> place(const v1::Placement& wish, const classes::write_plan& plan,
                                   std::uint64_t length, const std::set<node_id>& up,
                                   const std::set<std::uint32_t>& tried, std::uint64_t random,
                                   const std::set<node_id>& slow) const;
  /// unavailable: a set that this map does not have; unsupported: a placement of a later release.
  result<std::vector<resolved_run>> resolve(const v1::Layout& layout) const;

  const std::shared_ptr<const v1::ClusterMap> whole;

private:
  std::map<std::uint32_t, std::vector<replica_set>>
      sets_;  ///< by the first id of their class and kind
};

}  // namespace dunlin
