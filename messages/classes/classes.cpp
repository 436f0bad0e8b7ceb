#include "messages/classes/classes.hpp"

#include <fmt/ranges.h>

#include <utility>

namespace dunlin::classes {

const v1::StorageClass* find_class(const v1::ClusterMap& map, std::uint32_t id) {
  const auto& all = map.classes().all();
  return id == 0 || std::cmp_greater(id, all.size()) ? nullptr : &all[static_cast<int>(id) - 1];
}

std::vector<v1::StorageClass> all_classes(const v1::ClusterMap& map) {
  std::vector<v1::StorageClass> all(1);
  all[0].set_name(std::string(base_name));
  all[0].set_copies(base_copies(map));
  all[0].set_per_domain(base_copies(map));
  all.insert(all.end(), map.classes().all().begin(), map.classes().all().end());
  return all;
}

std::optional<std::uint32_t> active_id(const v1::ClusterMap& map, std::string_view name) {
  if (name.empty()) return map.classes().default_id();
  if (name == base_name) return 0;
  for (const auto& one : map.classes().all())
    if (one.name() == name && one.state() == v1::StorageClass::ACTIVE) return one.id();
  return std::nullopt;
}

set_kind main_kind(const v1::StorageClass& of) {
  if (of.has_store()) return set_kind::external;
  return of.data() > 0 ? set_kind::coded : set_kind::copies;
}

shape shape_of(const v1::StorageClass& of, set_kind kind) {
  if (of.has_store()) return {};
  if (of.data() == 0) return {of.copies(), 1, (of.copies() / 2) + 1, of.per_domain()};
  const auto width = of.data() + of.parity();
  if (kind == set_kind::coded)
    return {width, of.data(), of.data() + std::max(1U, of.parity() / 2), of.per_domain()};
  const auto copies = std::max(3U, of.parity() + 1);
  const auto domains = (width + of.per_domain() - 1) / of.per_domain();
  return {copies, 1, (copies / 2) + 1, (copies + domains - 1) / domains};
}

shape shape_of(const v1::ClusterMap& map, std::uint32_t set) {
  if (const auto* of = find_class(map, class_of(set))) return shape_of(*of, kind_of(set));
  const auto quorum = std::max(map.write_quorum(), 1U);
  const auto* raised = map.classes().raised_copies() > 0 ? maps::find_set(map, set) : nullptr;
  if (raised == nullptr) return {map.object_replicas(), 1, quorum, map.object_replicas()};
  // A set gains its nodes one by one. An even number on the way needs no more than the odd one did.
  const auto width = static_cast<std::uint32_t>(raised->nodes_size());
  const auto mirrored = std::min(width, map.classes().raised_quorum());
  return {width, 1, std::max({quorum, (width + 1) / 2, mirrored}), base_copies(map)};
}

std::vector<const v1::ReplicaSetRecord*> columns_of(const v1::ClusterMap& map, std::uint32_t set) {
  std::vector<const v1::ReplicaSetRecord*> all;
  const auto count = is_coded(set) ? shape_of(map, set).width : 1;
  for (std::uint32_t column = 0; column < count; ++column)
    if (!all.emplace_back(maps::find_set(map, first_column(set) + column))) return {};
  return all;
}

std::vector<node_id> nodes_of(const v1::ClusterMap& map, std::uint32_t set) {
  std::vector<node_id> all;
  for (const auto* column : columns_of(map, set))
    all.insert(all.end(), column->nodes().begin(), column->nodes().end());
  return all;
}

bool has_label(const v1::Member& node, const std::string& label) {
  return maps::has(node.labels(), label) || label == "zone=" + node.zone() ||
         label == "rack=" + node.rack();
}

bool has_labels(const v1::StorageClass& of, const v1::Member& node) {
  return std::ranges::all_of(of.labels(),
                             [&](const auto& label) { return has_label(node, label); });
}

const std::string& domain_of(const v1::StorageClass& of, const v1::Member& node) {
  static const std::string no_zone = "default";
  if (of.domain() == v1::StorageClass::ZONE) return node.zone().empty() ? no_zone : node.zone();
  if (of.domain() == v1::StorageClass::RACK) return node.rack();
  return node.host().empty() ? node.name() : node.host();
}

std::string_view domain_word(const v1::StorageClass& of) {
  if (of.domain() == v1::StorageClass::ZONE) return "zone";
  return of.domain() == v1::StorageClass::RACK ? "rack" : "host";
}

std::string protection_text(const v1::StorageClass& of, set_kind kind) {
  if (of.has_store()) return "external";
  if (kind == set_kind::coded) return fmt::format("{}+{}", of.data(), of.parity());
  const auto copies = shape_of(of, kind).width;
  return copies == 1 ? "1 copy" : fmt::format("{} copies", copies);
}

std::string describe(const v1::StorageClass& of) {
  if (of.has_store()) return "external at " + of.store().url();
  auto text = protection_text(of, main_kind(of));
  if (of.name() == base_name) return text;
  text += fmt::format(", {} per {}", of.per_domain(), domain_word(of));
  if (!of.labels().empty())
    text += fmt::format(", on nodes with {}", fmt::join(of.labels(), " and "));
  return text;
}

}  // namespace dunlin::classes
