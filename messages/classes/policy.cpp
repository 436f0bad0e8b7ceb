#include "messages/classes/policy.hpp"

#include "messages/bucket_settings.hpp"

namespace dunlin::classes {

using policy_tier = v1::ProtectionPolicy::Tier;

static const policy_tier* find_tier(const v1::ProtectionPolicy& in, std::string_view name) {
  const auto found = std::ranges::find(in.tiers(), name, &policy_tier::storage_class);
  return found == in.tiers().end() ? nullptr : &*found;
}

/// Returns null if the cluster does not map the storage class, or if a pin rules its class out.
static const std::string* mapped_class(const v1::ClusterMap& map, std::string_view storage_class,
                                       bool pinned) {
  const auto& all = map.classes().tiers();
  const auto found = std::ranges::find(all, storage_class, &v1::ClassTable::Tier::storage_class);
  if (found == all.end()) return nullptr;
  const auto* of = find_class(map, active_id(map, found->class_name()).value_or(0));
  return pinned && of && of->has_store() ? nullptr : &found->class_name();
}

static bool is_pinned(const v1::BucketRecord& bucket) {
  return find_setting(bucket, v1::BucketSetting::PINNED) != nullptr;
}

bool is_colder_tier(std::string_view storage_class) {
  return storage_class != tier_names[0] && std::ranges::count(tier_names, storage_class) > 0;
}

bool is_archive_tier(std::string_view storage_class) {
  return storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE";
}

v1::ProtectionPolicy policy_of(const v1::BucketRecord& bucket) {
  return setting_of<v1::ProtectionPolicy>(bucket, v1::BucketSetting::PROTECTION)
      .value_or(v1::ProtectionPolicy());
}

v1::ProtectionPolicy changed_policy(v1::ProtectionPolicy policy,
                                    const v1::ProtectionPolicy& change) {
  policy.MergeFrom(change);
  std::map<std::string, policy_tier> tiers;
  for (const auto& one : policy.tiers())
    tiers[one.storage_class()] = one;
  policy.clear_tiers();
  for (const auto& [name, one] : tiers)
    if (!one.class_name().empty()) *policy.add_tiers() = one;
  if (policy.cache_ms() < 0) policy.clear_cache_ms();
  if (policy.read_goal_ms() == 0) policy.clear_read_goal_ms();
  if (policy.write_goal_ms() == 0) policy.clear_write_goal_ms();
  return policy;
}

std::string external_class_in(const v1::ClusterMap& map, const v1::ProtectionPolicy& policy) {
  for (const auto& tier : policy.tiers())
    if (const auto* of = find_class(map, active_id(map, tier.class_name()).value_or(0));
        of && of->has_store())
      return of->name();
  return {};
}

bool has_tier(const v1::ProtectionPolicy& policy, std::string_view storage_class) {
  return find_tier(policy, storage_class) != nullptr;
}

v1::Placement placement_in(const v1::ProtectionPolicy& policy, std::string_view storage_class) {
  v1::Placement made;
  for (const auto name : {tier_names[0], storage_class})
    if (const auto* tier = find_tier(policy, name)) made.set_class_name(tier->class_name());
  made.set_page_bytes(policy.page_bytes());
  made.set_device(policy.device());
  made.set_spills(policy.spills());
  return made;
}

v1::Placement placement_of(const v1::BucketRecord& bucket, std::string_view storage_class) {
  const auto policy = policy_of(bucket);
  auto made = placement_in(policy, storage_class);
  if (storage_class.empty() || has_tier(policy, storage_class)) return made;
  made.set_storage_class(std::string(storage_class));
  made.set_pinned(is_pinned(bucket));
  return made;
}

v1::ProtectionPolicy inherited_tiers(const v1::ClusterMap& map, const v1::BucketRecord& bucket) {
  const auto own = policy_of(bucket);
  v1::ProtectionPolicy made;
  for (const auto name : tier_names)
    if (const auto* mapped = mapped_class(map, name, is_pinned(bucket));
        mapped && !has_tier(own, name)) {
      auto& tier = *made.add_tiers();
      tier.set_storage_class(std::string(name));
      tier.set_class_name(*mapped);
    }
  return made;
}

v1::ProtectionPolicy policy_in(const v1::ClusterMap& map, const v1::BucketRecord& bucket) {
  return changed_policy(policy_of(bucket), inherited_tiers(map, bucket));
}

bool is_too_old(const v1::ProtectionPolicy& policy, std::chrono::milliseconds age) {
  return policy.has_cache_ms() && age.count() >= policy.cache_ms();
}

bool write_plan::is_met_by(const v1::Layout& layout) const {
  return std::ranges::all_of(layout.runs(), [&](const v1::PageRun& run) {
    const auto stored_as = kind_of(run.replica_set());
    return class_of(run.replica_set()) == class_id && has_mark(run.first_page(), device_mark) &&
           (stored_as == kind || stored_as == kind_for(run.length()));
  });
}

write_plan plan_of(const v1::ClusterMap& map, const v1::Placement& wish, std::uint32_t page_bytes) {
  constexpr std::uint32_t pages_over_fragments = 4;
  const auto size_or = [&](auto usual) {
    return wish.page_bytes() > 0 ? wish.page_bytes() : usual;
  };
  const auto* mapped = mapped_class(map, wish.storage_class(), wish.pinned());
  write_plan plan{
      active_id(map, mapped ? *mapped : wish.class_name()).value_or(map.classes().default_id())};
  const auto* of = find_class(map, plan.class_id);
  if (of) plan.kind = main_kind(*of);
  if (plan.kind == set_kind::external) {
    plan.page_bytes = size_or(stripe_bytes_max);
    return plan;
  }
  if (wish.device() != v1::Placement::ANY)
    plan.device_mark = wish.device() == v1::Placement::SSD ? ssd_mark : hdd_mark;
  plan.page_bytes = size_or(page_bytes);
  if (plan.kind != set_kind::coded) return plan;
  plan.coded_from =
      std::min(size_or(page_bytes / pages_over_fragments), stripe_bytes_max / of->data());
  plan.page_bytes = plan.coded_from * of->data();
  return plan;
}

std::uint64_t bytes_in(const v1::Layout& layout) {
  std::uint64_t sum = 0;
  for (const auto& run : layout.runs())
    sum += run.length();
  return sum;
}

}  // namespace dunlin::classes
