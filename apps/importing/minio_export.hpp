/// MINIO EXPORT: reads the zip files of `mc admin cluster iam export` and `… bucket export`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace dunlin::importing {

struct minio_identities {
  struct user {
    std::string secret;
    bool is_enabled = false;
  };
  struct group {
    std::set<std::string> members;
    bool is_enabled = false;
  };
  struct service_account {
    std::string parent, secret;
    bool is_enabled = false;
    std::optional<std::string> policy{};         ///< absent: it has all rights of its parent
    std::optional<std::int64_t> expires_ms = 0;  ///< 0: never; absent: the export does not say
    std::string name{}, description{};
  };
  std::map<std::string, std::string> policies;
  std::map<std::string, user> users;
  std::map<std::string, group> groups;
  std::map<std::string, service_account> service_accounts;
  std::map<std::string, std::set<std::string>> policies_of_users, policies_of_groups;
  std::set<std::string> external_names;  ///< have policies, and sign in through LDAP or OpenID
};

/// Both throw std::runtime_error unless they understand the whole file.
minio_identities read_iam_export(const std::string& path);
/// Returns the quotas in bytes, by bucket.
std::map<std::string, std::uint64_t> read_bucket_export(const std::string& path);

}  // namespace dunlin::importing
