/// ACL REQUESTS: the ACL that a request gives to a new bucket or object, and whether the bucket's
/// settings permit it.
#pragma once

#include "actors/s3_gateway/acl/grants.hpp"
#include "actors/s3_gateway/context.hpp"
#include "messages/bucket_settings.hpp"

namespace dunlin::s3 {

/// Returns nothing while the bucket's ACLs are switched off.
inline std::optional<v1::BucketAcls> acls_of(const v1::BucketRecord& bucket) {
  return setting_of<v1::BucketAcls>(bucket, v1::BucketSetting::ACLS);
}

acl_owners owners_for(const context& c, const std::string& resource_owner);

/// Throws AccessControlListNotSupported, or AccessDenied because of BlockPublicAcls.
void expect_permitted(const context& c, const v1::Acl& acl);
/// Whether the cached bucket might refuse an ACL that the request sets. Its leader is then asked.
bool may_refuse_acl(const context& c);

/// Returns nothing if the object needs no ACL of its own.
std::optional<v1::Acl> acl_of_new_object(const context& c);
/// Adds the ownership and ACL that the headers or the cluster's default ask for.
task<void> add_acls(context& c, v1::CreateBucket& to);

}  // namespace dunlin::s3
