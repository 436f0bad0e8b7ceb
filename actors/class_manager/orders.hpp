/// CLASS ORDERS: what `dunlin class`, `dunlin store` and `dunlin policy` ask of a node.
#pragma once

#include "actors/class_manager/office.hpp"

namespace dunlin::classes {

// orders.cpp
task<ClassReport> carry_out(office& at, ClassOrder order);
/// Returns null if the cluster has never had a store of that name.
const v1::StorageClass* find_store(const v1::ClusterMap& map, const std::string& name);
/// Returns whether the order may outlast its request, because it reads all rows.
bool reads_all_rows(const office& at, const ClassOrder& order);

// policies.cpp
task<void> show_policy(office& at, const ClassOrder& order, ClassReport& report);
task<void> set_policy(office& at, const ClassOrder& order);
task<void> prepare_bucket(office& at, const ClassOrder& order);
/// Creates the bucket in each store that the policy names.
task<void> mark_in_stores(office& at, const v1::BucketRecord& bucket,
                          const v1::ProtectionPolicy& policy);
/// Since when each pin has had no bucket, by bucket id.
using orphan_times = std::map<std::string, std::chrono::milliseconds>;
/// Brings the map's metadata copies and pins in line with the buckets, after deletions, restores
/// and upgrades.
task<void> reconcile_voters(office& at, const v1::ClusterMap& map,
                            const std::vector<v1::BucketRecord>& buckets, orphan_times& orphans);

// promises.cpp
/// Adds the classes, and what quotas promise of each (F5).
task<void> list_classes(office& at, ClassReport& report);
/// Declines if the bucket's new quota, or its present one in a new class, promises too much.
task<void> admit_promise(office& at, const v1::BucketRecord& bucket,
                         std::optional<std::uint64_t> quota);

// audit.cpp
/// Compares a store with the pages that rows name. It changes nothing.
task<void> audit_store(office& at, const std::string& name, ClassReport::Audit& found);
/// Declines unless the store, with its new URL, has all pages that rows name.
task<void> expect_pages_in(office& at, const v1::StorageClass& moved);

}  // namespace dunlin::classes
