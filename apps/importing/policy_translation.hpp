/// POLICY TRANSLATION: rewrites a policy of another store so that it means the same here. Where it
/// cannot, the result allows less, never more. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace dunlin::importing {

struct policy_origin {
  bool is_minio = true;
  std::string bucket{};  ///< empty: it is the policy of a user, group or key
  /// For a bucket's policy: the account that gets the bucket, and whether it will have that user.
  std::string account{};
  std::function<bool(const std::string& stored_name)> has_user{};
};

struct translated_policy {
  std::string document;  ///< empty: no statement is left
  std::vector<std::string> changes{};
  /// Rights in S3 that are lost, because an Allow cannot be translated.
  std::vector<std::string> losses{};
  /// Not empty: a Deny, or the whole document, cannot be translated. The import must stop.
  std::string refusal{};
};

translated_policy translate_policy(const std::string& json, const policy_origin& from);

}  // namespace dunlin::importing
