/// STORAGE CLASSES: what the cluster map says about them (docs/decisions/0048). No CAF.
#pragma once

#include "messages/cluster_map.hpp"
#include "messages/set_id.hpp"

namespace dunlin::classes {

/// The name of class 0, which has the sets that the cluster was founded with.
inline constexpr std::string_view base_name = "base";
/// A stripe and an external page are no longer than this, so that copies can take their place.
inline constexpr std::uint32_t stripe_bytes_max = 4U << 20U;

/// Returns the copies that class 0 is to have.
inline std::uint32_t base_copies(const v1::ClusterMap& map) {
  return std::max(map.object_replicas(), map.classes().raised_copies());
}
/// Returns the voters of a partition whose buckets want no more. The map must have classes.
inline std::uint32_t usual_voters(const v1::ClusterMap& map) {
  return std::max(map.classes().founded_voters(), map.classes().raised_voters());
}

/// Returns null for class 0, and for a class that is newer than the map.
const v1::StorageClass* find_class(const v1::ClusterMap& map, std::uint32_t id);
/// Includes class 0 and removed classes, so the position of each is its id.
std::vector<v1::StorageClass> all_classes(const v1::ClusterMap& map);
/// An empty name means the default class.
std::optional<std::uint32_t> active_id(const v1::ClusterMap& map, std::string_view name);

/// What all sets of one kind in one class have in common.
struct shape {
  std::uint32_t width = 1;   ///< copies or fragments of a page
  std::uint32_t needed = 1;  ///< to read it
  std::uint32_t quorum = 1;  ///< to acknowledge it
  std::uint32_t per_domain = 1;

  std::uint32_t tolerates() const { return width - needed; }
};

/// A coded class also has sets of copies, for small objects and for writes during an outage.
set_kind main_kind(const v1::StorageClass& of);
shape shape_of(const v1::StorageClass& of, set_kind kind);
shape shape_of(const v1::ClusterMap& map, std::uint32_t set);

/// Returns all columns of a coded set, or just the set itself. None: the map lacks it.
std::vector<const v1::ReplicaSetRecord*> columns_of(const v1::ClusterMap& map, std::uint32_t set);
/// Returns the nodes that are written to, in the order of the columns.
std::vector<node_id> nodes_of(const v1::ClusterMap& map, std::uint32_t set);

/// The labels zone=NAME and rack=NAME match those keys of a node.
bool has_label(const v1::Member& node, const std::string& label);
bool has_labels(const v1::StorageClass& of, const v1::Member& node);
const std::string& domain_of(const v1::StorageClass& of, const v1::Member& node);
std::string_view domain_word(const v1::StorageClass& of);

/// Returns "3 copies", "4+2" or "external".
std::string protection_text(const v1::StorageClass& of, set_kind kind);
std::string describe(const v1::StorageClass& of);

}  // namespace dunlin::classes
