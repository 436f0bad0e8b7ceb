/// POLICY TRANSLATION: rewrites a policy of another store so that it means the same here. Where it
/// cannot, the result allows less, never more. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace dunlin::policy {

struct policy_origin {
  bool is_minio = true;
  bool is_for_dunlin = false;  ///< the operator has written it for this cluster
  std::string bucket{};        ///< empty: it is the policy of a user, group or key
  /// For a bucket's policy: the account that gets the bucket, and whether it will have that user.
  std::string account{};
  std::function<bool(const std::string& stored_name)> has_user{};
};

struct translated_policy {
  std::string document;  ///< empty: no statement is left
  std::vector<std::string> changes{};
  /// Rights in S3 that are lost, because an Allow cannot be translated.
  std::vector<std::string> losses{};
  std::vector<std::string> dropped_rights{};  ///< the actions that would administer the store
  /// Not empty: a Deny, or the whole document, cannot be translated, so nothing must use it.
  std::string refusal{};
};

/// This inline policy disables a user or a group. It stops all keys and sessions, and leaves each
/// key its own status for the time after.
inline constexpr auto disabling_policy = "disabled-by-mc";
inline constexpr auto denial_of_all =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"*","Resource":"*"}]})";

/// The root user can have no limited keys. Returns the name of the ordinary user who has the
/// service accounts of MinIO's root user.
inline std::string holder_of_root_keys(const std::string& root_access_key) {
  return root_access_key == "root" ? "minio-root" : root_access_key;
}

translated_policy translate_policy(const std::string& json, const policy_origin& from);

}  // namespace dunlin::policy
