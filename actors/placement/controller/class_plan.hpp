/// CLASS PLAN: what the steward decides about storage classes (docs/decisions/0048). Pure.
#pragma once

#include "actors/placement/controller/plan.hpp"
#include "actors/placement/controller/seating.hpp"
#include "messages/classes/pins.hpp"

namespace dunlin::steward {

// class_seating.cpp
/// Returns null for a founded set.
std::shared_ptr<const seating_rule> rule_of(const v1::ClusterMap& map, std::uint32_t set);
/// Says what the class lacks to place a set, or nothing.
std::string shortage_of(const v1::ClusterMap& map, const v1::StorageClass& of);
/// Returns the ids of the classes that have a set whose goal breaks their rule.
std::set<std::uint32_t> misplaced_classes(const v1::ClusterMap& map);
/// Puts the nodes of a coded set's goal in the order of its columns. A node that stays keeps its
/// own.
std::vector<node_id> by_column(const v1::ClusterMap& map, const survey& said, std::uint32_t set,
                               const group& goal);
/// The fragments of a stripe have one id, so a node can hold only one column of a set.
bool is_clear_of_siblings(const v1::ClusterMap& map, const survey& said, std::uint32_t set,
                          const node_id& node);
/// Returns whether some pages of the set may be readable only with nodes that are lost.
bool depends_on_lost(const v1::ClusterMap& map, const v1::ReplicaSetRecord& set);
/// Returns the lost nodes that may have pages which the set's node that catches up must fetch.
std::vector<node_id> awaited_sources(const v1::ClusterMap& map, const v1::ReplicaSetRecord& set);
/// Returns how many nodes the goal of a set lacks since the copies of class 0 were raised.
std::size_t vacancies_in(const v1::ClusterMap& map, const v1::ReplicaSetRecord& set);
/// Returns the most that any of the partition's buckets wants. The root partition serves them all.
std::size_t voters_wanted(const v1::ClusterMap& map, const v1::PartitionRecord& of);
/// Returns null for a partition that is not pinned.
std::shared_ptr<const seating_rule> rule_of(const v1::ClusterMap& map,
                                            const v1::PartitionRecord& partition);
/// Returns whether the partition's goal has only nodes that its pin allows.
bool follows_pin(const v1::ClusterMap& map, const v1::PartitionRecord& partition);

// class_orders.cpp
/// Throws refusal.
std::vector<std::string> change_classes(v1::ClusterMap& draft, const v1::LayoutOrder& order,
                                        const survey& said);
/// Raises the voters of all partitions and the copies of class 0. Throws refusal.
std::vector<std::string> raise_copies(v1::ClusterMap& draft, const v1::LayoutOrder& order,
                                      const survey& said);
/// Adds the classes of the topology file that the map lacks. Returns why it could not.
std::optional<refusal> add_declared(v1::ClusterMap& draft,
                                    const std::vector<v1::ClassChange>& declared,
                                    const survey& said);

/// Drops the sets of a class that is being removed, once they have stayed empty for longer than a
/// page can be on its way to a disk.
class removal_watch {
public:
  void observe(std::chrono::milliseconds now, v1::ClusterMap& draft, const survey& said);

private:
  std::map<std::uint64_t, std::chrono::milliseconds> empty_since_;  ///< by StorageClass.order
};

// class_report.cpp
void report_classes(const v1::ClusterMap& draft, const survey& said, v1::LayoutReport& to);

}  // namespace dunlin::steward
