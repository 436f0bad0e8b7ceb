/// IDENTITIES: turns MinIO's users, groups, policies and service accounts into those of IAM.
#pragma once

#include "apps/importing/destination.hpp"
#include "apps/importing/minio_export.hpp"
#include "apps/importing/policy_review.hpp"

namespace dunlin::importing {

struct identity_plan {
  struct key {
    std::string secret;
    bool is_active = true, is_limited = false;
    std::string policy{};
    std::int64_t expires_ms = 0;
    std::string name{}, description{};
  };
  struct holder {
    std::set<std::string> policies{}, groups{};
    std::map<std::string, key> keys{};
    bool is_disabled = false;
  };
  std::map<std::string, std::string> policies;
  std::map<std::string, holder> groups, users;
};

/// `root_user` is the name of MinIO's root user, which the export does not give. It becomes an
/// ordinary user if it has service accounts. A user is left out unless all its policies fit.
identity_plan plan_identities(const minio_identities& given, const std::string& root_user,
                              policy_review& review, report& to);

struct identity_options {
  std::string path;  ///< IAM's path of all that the import creates; it changes nothing else
  bool is_dry_run = false;
  bool with_deletions = false;  ///< deactivates the keys that the export no longer has
  bool only_compares = false;   ///< reports each change that it would make as a difference
};

/// Can be repeated. A user gets keys only after all its policies are in place.
void apply_identities(const identity_plan& plan, account& in, const identity_options& options,
                      report& to);

}  // namespace dunlin::importing
