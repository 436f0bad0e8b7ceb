/// PINS: which partitions must lie on the nodes that have the labels of a bucket's class
/// (docs/decisions/0101). Pure.
#pragma once

#include "messages/classes/policy.hpp"

namespace dunlin::classes {

/// Empty: any node will do.
using label_list = std::vector<std::string>;

/// Returns the labels of the class that has the bucket's files and STANDARD objects.
label_list labels_in(const v1::ClusterMap& map, const v1::ProtectionPolicy& policy);
/// Counts the database nodes with these labels, also those that are lost or about to leave.
std::uint32_t database_nodes_with(const v1::ClusterMap& map, const label_list& labels);

/// Returns the labels that the map has recorded for a bucket.
label_list recorded_pin(const v1::ClusterMap& map, std::string_view bucket_id);
/// Returns the labels that the map should record. A pin needs a named class and enough database
/// nodes to begin, and then stays even if nodes are lacking.
label_list wanted_pin(const v1::ClusterMap& map, std::string_view bucket_id,
                      const v1::ProtectionPolicy& policy);

/// Returns the labels of the default class, if enough database nodes have them.
label_list default_pin(const v1::ClusterMap& map);
/// A partition follows a bucket's pin once it has no other bucket, and otherwise the default pin.
label_list pin_of(const v1::ClusterMap& map, const v1::PartitionRecord& partition);
bool has_labels(const v1::ClusterMap& map, const label_list& labels, std::string_view node);
/// Returns whether all partitions of the bucket follow these labels, and have no replica elsewhere.
bool is_in_place(const v1::ClusterMap& map, std::string_view bucket_id, const label_list& labels);

/// Every node stores the map, and with it the key at which a partition begins.
bool shows_pinned_key(const v1::ClusterMap& map, const spot& cut);
/// With two zones, the root partition has its majority in one of them anyway. Returns the labels
/// that all pins share if their nodes lie in one of the two, because those buckets need it there.
label_list labels_for_root_majority(const v1::ClusterMap& map);

/// Returns the places at which a pinned bucket's partitions must begin and end.
std::vector<spot> borders_of(const v1::ClassTable::Voters& bucket);

}  // namespace dunlin::classes
