/// PROTECTION POLICY: from a bucket's setting to the sets that its pages belong in. No CAF.
#pragma once

#include <array>
#include <chrono>

#include "messages/classes/classes.hpp"
#include "messages/dunlin/v1/settings.pb.h"

namespace dunlin::classes {

/// S3's storage classes that a policy or the cluster may map. Transitions go only from left to
/// right.
inline constexpr std::array<std::string_view, 7> tier_names{
    "STANDARD",   "STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA",
    "GLACIER_IR", "GLACIER",     "DEEP_ARCHIVE"};

/// Returns whether it is one of `tier_names`, other than STANDARD.
bool is_colder_tier(std::string_view storage_class);
/// Returns whether an object keeps this name. REDUCED_REDUNDANCY is stored like STANDARD.
inline bool is_kept_tier(std::string_view storage_class) {
  return is_colder_tier(storage_class) || storage_class == "REDUCED_REDUNDANCY";
}
/// S3's clients expect that an object of such a storage class must be restored before it is read.
bool is_archive_tier(std::string_view storage_class);

/// Records leave STANDARD empty.
inline std::string_view tier_text(std::string_view stored) {
  return stored.empty() ? tier_names[0] : stored;
}

inline constexpr std::chrono::hours goal_max{1};
/// Returns the performance goal for writes or reads, or zero if the policy has none.
inline std::chrono::milliseconds goal_in(const v1::ProtectionPolicy& policy, bool of_writes) {
  return std::chrono::milliseconds(of_writes ? policy.write_goal_ms() : policy.read_goal_ms());
}

v1::ProtectionPolicy policy_of(const v1::BucketRecord& bucket);
v1::ProtectionPolicy changed_policy(v1::ProtectionPolicy policy,
                                    const v1::ProtectionPolicy& change);
bool has_tier(const v1::ProtectionPolicy& policy, std::string_view storage_class);
/// Returns the name of an external store that the policy uses, or nothing.
std::string external_class_in(const v1::ClusterMap& map, const v1::ProtectionPolicy& policy);
v1::Placement placement_in(const v1::ProtectionPolicy& policy, std::string_view storage_class = {});
/// Also follows the cluster's mapping, where the bucket's policy has none.
v1::Placement placement_of(const v1::BucketRecord& bucket, std::string_view storage_class);
/// Returns the tiers that the bucket takes from the cluster's mapping.
v1::ProtectionPolicy inherited_tiers(const v1::ClusterMap& map, const v1::BucketRecord& bucket);
/// Returns the bucket's policy together with the tiers that it inherits.
v1::ProtectionPolicy policy_in(const v1::ClusterMap& map, const v1::BucketRecord& bucket);
bool is_too_old(const v1::ProtectionPolicy& policy, std::chrono::milliseconds age);

/// A placement, resolved by the cluster map.
struct write_plan {
  std::uint32_t class_id = 0;
  set_kind kind = set_kind::copies;
  std::uint32_t page_bytes = 0;  ///< of a whole stripe, if it is coded
  std::uint32_t coded_from = 0;  ///< anything shorter is copied
  std::string_view device_mark{};

  set_kind kind_for(std::uint64_t length) const {
    return length < coded_from ? set_kind::copies : kind;
  }
  /// Page sizes are not compared, so a change of them rewrites nothing.
  bool is_met_by(const v1::Layout& layout) const;
};

/// The default class stands in for one that the cluster lacks.
write_plan plan_of(const v1::ClusterMap& map, const v1::Placement& wish, std::uint32_t page_bytes);

std::uint64_t bytes_in(const v1::Layout& layout);

}  // namespace dunlin::classes
