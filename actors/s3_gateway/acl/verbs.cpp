#include "actors/s3_gateway/acl/verbs.hpp"

#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/verbs.hpp"

namespace dunlin::s3 {

namespace {

constexpr std::size_t acl_bytes_max = 128u << 10;

/// An object keeps its ACL while ACLs are switched off, but the ACL has no effect.
v1::Acl effective_acl(const context& c, const v1::Acl& stored) {
  return stored.owner().empty() || !acls_of(c.bucket) ? private_acl(c.bucket.owner()) : stored;
}

v1::Acl requested_acl(const context& c, const std::string& body, const std::string& owner) {
  auto acl = acl_in_headers(c.request(), owners_for(c, owner));
  if (acl && !body.empty()) throw error("UnexpectedContent");
  if (!acl && body.empty())
    throw error("MissingSecurityHeader",
                "Give an ACL in x-amz-acl, in x-amz-grant- headers or in the body.");
  if (!acl) acl = read_acl(body, owners_for(c, owner));
  expect_permitted(c, *acl);
  return std::move(*acl);
}

/// Ownership and ACL share one setting, so the change fails if the bucket has changed meanwhile.
v1::ChangeBucket change_of_acls(const context& c, const v1::BucketAcls& acls) {
  v1::ChangeBucket change;
  change.set_if_tick(c.bucket.tick());
  if (acls.ownership() == v1::BucketAcls::BucketOwnerEnforced) {
    change.add_unset(v1::BucketSetting::ACLS);
    return change;
  }
  auto& setting = *change.add_set();
  setting.set_kind(v1::BucketSetting::ACLS);
  setting.set_value(acls.SerializeAsString());
  return change;
}

v1::ChangeBucket change_of_ownership(const context& c, v1::BucketAcls::Ownership mode) {
  auto acls = acls_of(c.bucket).value_or(v1::BucketAcls());
  const auto to_others = [&](const v1::Acl::Grant& one) {
    return one.grantee() != c.bucket.owner();
  };
  if (mode == v1::BucketAcls::BucketOwnerEnforced &&
      std::ranges::any_of(acls.acl().grants(), to_others))
    throw error("InvalidBucketAclWithObjectOwnership");
  acls.set_ownership(mode);
  return change_of_acls(c, acls);
}

}  // namespace

task<void> get_bucket_acl(context& c) {
  return answer_xml(
      c, acl_document(effective_acl(c, acls_of(c.bucket).value_or(v1::BucketAcls()).acl())));
}

task<void> put_bucket_acl(context& c) {
  const auto body = co_await read_all(c, acl_bytes_max);
  auto acl = requested_acl(c, body, c.bucket.owner());
  if (auto acls = acls_of(c.bucket)) {
    *acls->mutable_acl() = std::move(acl);
    auto change = change_of_acls(c, *acls);
    co_await change_bucket(c, std::move(change));
  }
  co_await answer_status(c, 200);
}

task<void> get_object_acl(context& c) {
  const auto found = co_await resolve_object(c, true);
  std::vector<http::header> headers;
  add_version_id(headers, c, found.record->object());
  auto document = acl_document(effective_acl(c, found.record->object().acl()));
  co_await answer_xml(c, std::move(document), std::move(headers));
}

task<void> put_object_acl(context& c) {
  const auto body = co_await read_all(c, acl_bytes_max);
  // The new ACL names the owner of this version, so no other version may get it.
  auto found = co_await resolve_object(c, true);
  c.judged = std::move(found);
  const auto& object = c.judged->record->object();
  auto acl = requested_acl(c, body, effective_acl(c, object.acl()).owner());
  if (is_private(acl, c.bucket.owner())) acl.Clear();
  if (acl.owner().empty() && !object.has_acl()) {
    std::vector<http::header> headers;
    add_version_id(headers, c, object);
    co_await answer(c, 200, std::move(headers), std::string());
    co_return;
  }
  v1::ChangeObject change;
  *change.mutable_acl() = std::move(acl);
  co_await change_version(c, std::move(change), 200);
}

task<void> get_ownership(context& c) {
  if (find_setting(c.bucket, v1::BucketSetting::NO_OWNERSHIP_CONTROLS))
    throw error("OwnershipControlsNotFoundError");
  xml_writer xml;
  xml.open_root("OwnershipControls");
  xml.open("Rule");
  xml.text("ObjectOwnership", v1::BucketAcls::Ownership_Name(
                                  acls_of(c.bucket).value_or(v1::BucketAcls()).ownership()));
  xml.close();
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> put_ownership(context& c) {
  const auto controls = co_await read_body_as(c, "OwnershipControls");
  expect_children(controls, {"Rule"});
  const auto mode =
      ownership_named(trimmed(child_of(child_of(controls, "Rule"), "ObjectOwnership").text));
  if (!mode) throw malformed_xml("ObjectOwnership names no mode.");
  auto change = change_of_ownership(c, *mode);
  change.add_unset(v1::BucketSetting::NO_OWNERSHIP_CONTROLS);
  // This ends the rights of a user who created the bucket under the first release.
  if (c.root_user && !c.is_foreign() && mode == v1::BucketAcls::BucketOwnerEnforced)
    change.set_owner(c.user);
  co_await change_bucket(c, std::move(change));
  co_await answer_status(c, 200);
}

/// As in S3, a bucket without ownership controls behaves as with ObjectWriter.
task<void> delete_ownership(context& c) {
  auto change = change_of_ownership(c, v1::BucketAcls::ObjectWriter);
  change.add_set()->set_kind(v1::BucketSetting::NO_OWNERSHIP_CONTROLS);
  co_await change_bucket(c, std::move(change));
  co_await answer_status(c, 204);
}

}  // namespace dunlin::s3
