/// Ownership and ACLs: the bucket's owner owns all that is in it, and only policies grant rights.
/// What says so is taken, what asks for more is refused.
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/bucket_settings.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

void expect_owner_alone(const std::string& body, const std::string& owner) {
  const auto acl = read_xml(body, "AccessControlPolicy");
  const auto* grants = acl ? acl->child("AccessControlList") : nullptr;
  if (!grants) throw error("MalformedACLError");
  const auto* grant = grants->children.size() == 1 ? grants->child("Grant") : nullptr;
  const auto* grantee = grant ? grant->child("Grantee") : nullptr;
  if (!grantee || trimmed(grantee->text_of("ID")) != owner ||
      trimmed(grant->text_of("Permission")) != "FULL_CONTROL")
    throw error("AccessControlListNotSupported");
}

}  // namespace

task<void> get_acl(context& c) {
  if (c.what->on == scope::object) co_await resolve_object(c, false);
  xml_writer xml;
  xml.open_root("AccessControlPolicy");
  write_owner(xml, "Owner", c.bucket.owner());
  xml.open("AccessControlList");
  xml.open("Grant");
  xml.open_typed("Grantee", "CanonicalUser");
  xml.text("ID", c.bucket.owner());
  xml.text("DisplayName", c.bucket.owner());
  xml.close();
  xml.text("Permission", "FULL_CONTROL");
  xml.close();
  xml.close();
  xml.close();
  auto document = xml.take();
  co_await answer_xml(c, std::move(document));
}

task<void> put_acl(context& c) {
  const auto body = co_await read_all(c, xml_bytes_max);
  // The guard has let no other canned ACL pass.
  if (!body.empty() || !find_header(c.request(), "x-amz-acl"))
    expect_owner_alone(body, c.bucket.owner());
  if (c.what->on == scope::object) co_await resolve_object(c, false);
  co_await answer_status(c, 200);
}

task<void> get_ownership(context& c) {
  if (find_setting(c.bucket, v1::BucketSetting::NO_OWNERSHIP_CONTROLS))
    throw error("OwnershipControlsNotFoundError");
  xml_writer xml;
  xml.open_root("OwnershipControls");
  xml.open("Rule");
  xml.text("ObjectOwnership", "BucketOwnerEnforced");
  xml.close();
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> put_ownership(context& c) {
  const auto controls = co_await read_body_as(c, "OwnershipControls");
  const auto mode = trimmed(child_of(child_of(controls, "Rule"), "ObjectOwnership").text);
  if (mode == "BucketOwnerPreferred" || mode == "ObjectWriter")
    throw error("NotImplemented", "There are no ACLs: keep BucketOwnerEnforced, and use a policy.");
  if (mode != "BucketOwnerEnforced") throw malformed_xml("ObjectOwnership names no mode.");
  v1::ChangeBucket change;
  change.add_unset(v1::BucketSetting::NO_OWNERSHIP_CONTROLS);
  // So an operator ends the rights of who made a bucket under the first release.
  if (c.root_user) change.set_owner(std::string(account_owner));
  co_await change_bucket(c, std::move(change));
  co_await answer_status(c, 200);
}

/// Tools wait until they are gone. Nothing else changes.
task<void> delete_ownership(context& c) {
  co_await put_setting(c, v1::BucketSetting::NO_OWNERSHIP_CONTROLS, std::string());
  co_await answer_status(c, 204);
}

}  // namespace dunlin::s3
