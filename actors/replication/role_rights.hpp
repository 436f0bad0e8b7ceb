/// ROLE RIGHTS: what the role of a replication configuration may do, as the root partition says
/// now.
#pragma once

#include "actors/replication/site.hpp"
#include "runtime/policy/document.hpp"

namespace dunlin::replication {

class role_rights {
public:
  /// A role that does not exist may do nothing.
  static task<role_rights> read(site& at, std::string arn);
  /// Adds the bucket's policy. The other functions are about that bucket.
  role_rights in(const v1::BucketRecord& bucket) const;

  bool is_assumable() const;
  bool may_read(const std::string& key, const v1::ObjectRecord& version) const;
  bool may_write(const std::string& key, const v1::ObjectRecord& version) const;

private:
  policy::question question(policy::asker who, std::string_view action, std::string resource,
                            const v1::ObjectRecord& version) const;
  bool may(std::string_view action, const std::string& key, const v1::ObjectRecord& version) const;

  v1::UserRecord role_;
  std::string arn_, bucket_;
  policy::grounds grounds_;
  bool is_newer_ = false, is_foreign_ = false;
  std::string bucket_account_;  ///< than the bucket's policy
};

}  // namespace dunlin::replication
