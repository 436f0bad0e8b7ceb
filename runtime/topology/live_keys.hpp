/// LIVE KEYS: the settings whose change takes effect on a running node. Every other key needs a
/// restart (docs/settings.md).
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace dunlin::topology {

/// A name stands for itself and for all keys below it: "audit" includes "audit.requests".
inline constexpr auto live_keys = std::to_array<std::string_view>({
    "audit",
    "bucket",
    "policy",
    "user",
    "backup",
    "class",
    "cluster.lost_after",
    "console.hosts",
    "console.operators",
    "feed",
    "kms",
    "ldap",
    "metadata.split_bytes",
    "metadata.split_rate",
    "nfs.clients",
    "nfs.courtesy",
    "nfs.delegations",
    "nfs.high_ports",
    "nfs.principals",
    "objects.free_min",
    "objects.oversubscription",
    "objects.rebuild_per_second",
    "objects.recode_per_second",
    "objects.repair_per_second",
    "objects.scrub_interval",
    "oidc",
    "pool",
    "region",
    "s3.any_host",
    "s3.cors_origins",
    "s3.domain",
    "s3.list_reachable_buckets",
    "s3.object_bytes_max",
    "s3.object_ownership",
    "s3.signature_v2",
    "s3.trusted_proxies",
    "s3.website_domain",
    "sign_in",
    "target",
    "tenants",
});

/// The same for the last part of `cache.TYPE.KEY`.
inline constexpr auto live_cache_keys = std::to_array<std::string_view>(
    {"bytes_max", "invalidation_interval", "items_max", "mode", "staleness_max", "time_to_live"});

/// `key` is a dotted name, such as "s3.domain", "target" or "target.hooks.url".
inline bool needs_restart(std::string_view key) {
  // The mode of the file cache decides whether the node subscribes to changes of files.
  if (key.starts_with("cache."))
    return key == "cache.file.mode" ||
           std::ranges::count(live_cache_keys, key.substr(key.rfind('.') + 1)) == 0;
  return std::ranges::none_of(live_keys, [key](std::string_view name) {
    return key.starts_with(name) && (key.size() == name.size() || key[name.size()] == '.');
  });
}

}  // namespace dunlin::topology
