/// ROLE RIGHTS: what the role of a replication configuration may do, as the root partition says
/// now.
#pragma once

#include "actors/replication/site.hpp"
#include "runtime/policy/document.hpp"
#include "runtime/policy/facts.hpp"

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
  /// The right to write a version includes its tags, unless a statement denies that.
  bool may_write_tags(const std::string& key, const v1::ObjectRecord& version) const;

private:
  policy::circumstances circumstances_in(std::string_view account) const;
  policy::circumstances of_reading(const v1::ObjectRecord& version) const;
  policy::circumstances of_writing(const v1::ObjectRecord& version) const;
  /// It refers to this object, and to the version that `of` describes.
  policy::question question(std::string_view action, const std::string& key,
                            policy::circumstances of) const;

  v1::UserRecord role_;
  v1::Session session_;  ///< begins when the role is read
  std::string region_, bucket_, bucket_account_;
  policy::grounds grounds_;
  bool is_newer_ = false;  ///< than the bucket's policy
};

}  // namespace dunlin::replication
