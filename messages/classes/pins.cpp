#include "messages/classes/pins.hpp"

#include <algorithm>

namespace dunlin::classes {

label_list labels_in(const v1::ClusterMap& map, const v1::ProtectionPolicy& policy) {
  const auto id = active_id(map, placement_in(policy).class_name());
  const auto* of = find_class(map, id.value_or(map.classes().default_id()));
  return of ? label_list(of->labels().begin(), of->labels().end()) : label_list();
}

std::uint32_t database_nodes_with(const v1::ClusterMap& map, const label_list& labels) {
  return std::ranges::count_if(map.members(), [&](const v1::Member& one) {
    return one.database() && one.state() != v1::Member::REMOVED &&
           std::ranges::all_of(labels, [&](const auto& label) { return has_label(one, label); });
  });
}

label_list recorded_pin(const v1::ClusterMap& map, std::string_view bucket_id) {
  for (const auto& one : map.classes().voters())
    if (one.bucket_id() == bucket_id) return {one.labels().begin(), one.labels().end()};
  return {};
}

label_list wanted_pin(const v1::ClusterMap& map, std::string_view bucket_id,
                      const v1::ProtectionPolicy& policy) {
  if (placement_in(policy).class_name().empty()) return {};
  auto labels = labels_in(map, policy);
  if (labels != recorded_pin(map, bucket_id) &&
      database_nodes_with(map, labels) < usual_voters(map))
    labels.clear();
  return labels;
}

label_list default_pin(const v1::ClusterMap& map) {
  auto labels = labels_in(map, v1::ProtectionPolicy::default_instance());
  if (labels.empty() || database_nodes_with(map, labels) >= usual_voters(map)) return labels;
  // More voters or fewer nodes must not carry the rows out of the nodes that they are on.
  const auto is_inside = [&](const auto& name) { return has_labels(map, labels, name); };
  const auto is_pinned = !map.partitions().empty() && !map.partitions(0).nodes().empty() &&
                         std::ranges::all_of(map.partitions(0).nodes(), is_inside);
  return is_pinned ? labels : label_list();
}

label_list pin_of(const v1::ClusterMap& map, const v1::PartitionRecord& partition) {
  if (partition.id() == 0 || !map.has_classes()) return {};
  auto range = maps::range_of(partition);
  // Only the taker of a split and the giver of a merge have no range, and both have its rows.
  if (maps::is_empty(range)) range = map.handover().range();
  if (range.first() == range.last())
    for (const auto& one : map.classes().voters())
      if (!one.labels().empty() && bucket_hash(one.bucket_id()) == range.first())
        return {one.labels().begin(), one.labels().end()};
  return default_pin(map);
}

bool has_labels(const v1::ClusterMap& map, const label_list& labels, std::string_view node) {
  return std::ranges::all_of(labels, [&](const std::string& label) {
    const auto* member = maps::find_member(map, node);
    return member != nullptr && has_label(*member, label);
  });
}

bool is_in_place(const v1::ClusterMap& map, std::string_view bucket_id, const label_list& labels) {
  return std::ranges::all_of(map.partitions(), [&](const v1::PartitionRecord& one) {
    if (!maps::touches(maps::range_of(one), bucket_id)) return true;
    return pin_of(map, one) == labels &&
           std::ranges::all_of(maps::holders(one),
                               [&](const auto& name) { return has_labels(map, labels, name); });
  });
}

bool shows_pinned_key(const v1::ClusterMap& map, const spot& cut) {
  constexpr std::size_t shard_key_bytes = 3;  // the cuts of a file bucket name no file
  return cut.key().size() > shard_key_bytes && !recorded_pin(map, cut.bucket_id()).empty();
}

label_list labels_for_root_majority(const v1::ClusterMap& map) {
  std::set<label_list> pins{{}, default_pin(map)};
  for (const auto& one : map.classes().voters())
    pins.emplace(one.labels().begin(), one.labels().end());
  if (pins.size() != 2) return {};
  const auto& labels = *pins.rbegin();
  std::set<std::string> zones, pinned_zones;
  for (const auto& one : map.members()) {
    if (!one.database() || one.state() == v1::Member::REMOVED) continue;
    zones.insert(one.zone());
    if (has_labels(map, labels, one.name())) pinned_zones.insert(one.zone());
  }
  return zones.size() == 2 && pinned_zones.size() == 1 ? labels : label_list();
}

// The upper one comes first, so that the bucket's rows are handed over only once.
std::vector<spot> borders_of(const v1::ClassTable::Voters& bucket) {
  if (bucket.labels().empty()) return {};
  const auto hash = bucket_hash(bucket.bucket_id());
  if (hash == UINT64_MAX) return {spot{hash}};
  return {spot{hash + 1}, spot{hash}};
}

}  // namespace dunlin::classes
