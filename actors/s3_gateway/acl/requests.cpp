#include "actors/s3_gateway/acl/requests.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/audit/access_lines.hpp"

namespace dunlin::s3 {

static bool blocks_public_acls(const v1::BucketRecord& bucket) {
  const auto block = setting_of<v1::PublicAccessBlock>(bucket, v1::BucketSetting::PUBLIC_ACCESS);
  return block && block->block_acls();
}

acl_owners owners_for(const context& c, const std::string& resource_owner) {
  return {resource_owner, c.bucket.owner(), accounts::root_of(c.bucket_account())};
}

void expect_permitted(const context& c, const v1::Acl& acl) {
  if (is_public(acl) && blocks_public_acls(c.bucket))
    throw error("AccessDenied", "The ACL is public, which the bucket's BlockPublicAcls forbids.");
  if (!acls_of(c.bucket) && !is_private(acl, c.bucket.owner()))
    throw error("AccessControlListNotSupported");
}

bool may_refuse_acl(const context& c) {
  return c.what->describes_object() && asks_for_grants(c.request()) &&
         (!acls_of(c.bucket) || blocks_public_acls(c.bucket));
}

std::optional<v1::Acl> acl_of_new_object(const context& c) {
  const auto acls = acls_of(c.bucket);
  const bool bucket_owns = !acls || !c.anonymous() || is_log_delivery(c.request()) ||
                           (acls->ownership() == v1::BucketAcls::BucketOwnerPreferred &&
                            header_text(c.request(), "x-amz-acl") == "bucket-owner-full-control");
  auto acl =
      acl_in_headers(c.request(), owners_for(c, bucket_owns ? c.bucket.owner() : anonymous_owner));
  if (!acl && !bucket_owns) acl = private_acl(anonymous_owner);
  if (!acl || is_private(*acl, c.bucket.owner())) return {};
  expect_permitted(c, *acl);
  return acl;
}

task<void> add_acls(context& c, v1::CreateBucket& to) {
  const auto named = header_text(c.request(), "x-amz-object-ownership");
  const auto mode = named.empty() ? c.world.options().ownership : ownership_named(named);
  if (!mode)
    throw invalid_argument("x-amz-object-ownership", named, "There is no such object ownership.");
  const acl_owners owners{to.owner(), to.owner(), to.owner()};
  v1::BucketAcls acls;
  acls.set_ownership(*mode);
  if (auto acl = acl_in_headers(c.request(), owners); acl && !is_private(*acl, to.owner()))
    *acls.mutable_acl() = std::move(*acl);
  if (*mode == v1::BucketAcls::BucketOwnerEnforced) {
    if (acls.has_acl()) throw error("InvalidBucketAclWithObjectOwnership");
    co_return;
  }
  std::vector<permission> wanted;
  if (!named.empty()) wanted.push_back(permission_for("s3:PutBucketOwnershipControls", c.where));
  if (acls.has_acl()) wanted.push_back(permission_for("s3:PutBucketAcl", c.where));
  co_await expect_rights(c, std::move(wanted));
  auto& setting = *to.add_settings();
  setting.set_kind(v1::BucketSetting::ACLS);
  setting.set_value(acls.SerializeAsString());
}

}  // namespace dunlin::s3
