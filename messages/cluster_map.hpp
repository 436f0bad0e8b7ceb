/// CLUSTER MAP: what the map says of partitions, replica sets and members, for all who read it
/// (docs/decisions/0031). No CAF.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "messages/spot.hpp"
#include "messages/vocabulary.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace dunlin::maps {

/// Seats are numbered from here on; below are those of founders, which are their partitions' ids.
inline constexpr std::uint32_t first_seat = 1'000'000;

template <class Names>
bool has(const Names& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

/// Nothing has moved yet, and the topology file is all that is known of the nodes.
inline bool is_as_founded(const v1::ClusterMap& map) { return map.members().empty(); }

/// The root partition first.
std::vector<v1::PartitionRecord> all_partitions(const v1::ClusterMap& map);
/// Null: there is none. Of the root partition only in a map that is not as founded.
const v1::PartitionRecord* find_partition(const v1::ClusterMap& map, partition_id id);
const v1::ReplicaSetRecord* find_set(const v1::ClusterMap& map, std::uint32_t id);
const v1::Member* find_member(const v1::ClusterMap& map, std::string_view name);
bool is_lost(const v1::ClusterMap& map, std::string_view name);

/// Who has a replica: the voters, then those who are to be.
std::vector<node_id> holders(const v1::PartitionRecord& of);
/// Who may have pages: those who are written to, then the going ones, then the coming one.
std::vector<node_id> holders(const v1::ReplicaSetRecord& of);
/// Whom to ask for a page: the same without the coming one.
std::vector<node_id> sources(const v1::ReplicaSetRecord& of);
std::set<node_id> partition_holders(const v1::ClusterMap& map);
std::set<node_id> set_holders(const v1::ClusterMap& map);

std::uint32_t seat_of(const v1::PartitionRecord& of, std::string_view node);
std::uint32_t founded_partitions(const v1::ClusterMap& map);
/// These come first in the map, before the sets of storage classes.
int founded_sets(const v1::ClusterMap& map);
v1::StorageClass::State class_state(const v1::ClusterMap& map, std::uint32_t set);

v1::HashRange hashes(std::uint64_t first, std::uint64_t last);
inline v1::HashRange no_hashes() { return hashes(1, 0); }
inline bool is_empty(const v1::HashRange& range) { return range.first() > range.last(); }
v1::HashRange range_of(const v1::PartitionRecord& of);
void set_range(v1::PartitionRecord& of, const v1::HashRange& range);
inline spot begin_of(const v1::HashRange& range) { return {range.first(), range.from()}; }
/// The first that is not in it; none: it goes through the last.
std::optional<spot> end_of(const v1::HashRange& range);
bool contains(const v1::HashRange& range, const spot& one);
/// Whether it has any of the bucket's keys.
bool touches(const v1::HashRange& range, std::string_view bucket_id);
/// The bucket's first key behind the range, if that ends within it; else empty.
std::string next_key(const v1::HashRange& range, std::string_view bucket_id);
/// Where it begins or ends within a bucket, it names that bucket and a key.
bool is_well_formed(const v1::HashRange& range);
/// Whether each spot is in just one of them.
bool cover_all(std::vector<v1::HashRange> ranges);
/// Null: the map has a hole.
const v1::PartitionRecord* owner(const v1::ClusterMap& map, const spot& of);
/// What `range` has from `cut` on.
v1::HashRange from_on(v1::HashRange range, const spot& cut);
/// `part` is all of `range`, or its upper end.
v1::HashRange without(const v1::HashRange& range, const v1::HashRange& part);
/// `range` is empty, or ends just before `part`.
v1::HashRange with(const v1::HashRange& range, const v1::HashRange& part);

/// The command that makes `after` of `before`, whose epoch is one less.
v1::ChangeLayout difference(const v1::ClusterMap& before, const v1::ClusterMap& after);
v1::ClusterMap changed(v1::ClusterMap before, const v1::ChangeLayout& by);

}  // namespace dunlin::maps
