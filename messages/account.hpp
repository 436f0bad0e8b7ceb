/// ACCOUNTS: how stored names say to which tenant they belong (docs/decisions/0052). No name that a
/// client can choose contains a tilde or a colon.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace dunlin::accounts {

/// The account that a cluster has from its start. Its names have no prefix.
inline constexpr std::string_view default_id = "000000000000";
/// A tenant's users, groups, roles and policies are stored as "~acct:ID:NAME".
inline constexpr std::string_view name_mark = "~acct:";
/// The tenant's own row among the users is "~tenant:ID". Its revoked keys, under which caches hold
/// it, are that name and "~tenant:NAME".
inline constexpr std::string_view row_mark = "~tenant:";
inline constexpr std::size_t prefix_bytes = name_mark.size() + default_id.size() + 1;

inline bool is_id(std::string_view text) {
  return text.size() == default_id.size() &&
         std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

inline bool is_tenants(std::string_view stored) {
  return stored.starts_with(name_mark) && stored.size() >= prefix_bytes;
}

inline std::string_view of(std::string_view stored) {
  return is_tenants(stored) ? stored.substr(name_mark.size(), default_id.size()) : default_id;
}

inline std::string_view local_name(std::string_view stored) {
  return stored.substr(is_tenants(stored) ? prefix_bytes : 0);
}

inline std::string qualified(std::string_view account, std::string_view local) {
  if (account == default_id) return std::string(local);
  return std::string(name_mark).append(account).append(":").append(local);
}

/// The root user owns the account's buckets.
inline std::string root_of(std::string_view account) { return qualified(account, "root"); }

inline std::string row_of(std::string_view id_or_name) {
  return std::string(row_mark).append(id_or_name);
}

}  // namespace dunlin::accounts
