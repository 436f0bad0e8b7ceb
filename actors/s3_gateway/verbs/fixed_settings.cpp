/// Settings that nobody can change here, told as S3 tells the same state.
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/xml.hpp"

#include <utility>

namespace dunlin::s3 {

task<void> answer_unset(std::string_view code) { throw error(code); }

task<void> answer_empty(context& c, std::string_view root) {
  xml_writer xml;
  xml.open_root(root);
  xml.close();
  return answer_xml(c, xml.take());
}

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

task<void> get_ownership(context& c) {
  xml_writer xml;
  xml.open_root("OwnershipControls");
  xml.open("Rule");
  xml.text("ObjectOwnership", "BucketOwnerEnforced");
  xml.close();
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> get_payer(context& c) {
  xml_writer xml;
  xml.open_root("RequestPaymentConfiguration");
  xml.text("Payer", "BucketOwner");
  xml.close();
  return answer_xml(c, xml.take());
}

task<void> get_object_tags(context& c) {
  co_await resolve_object(c, false);
  xml_writer xml;
  xml.open_root("Tagging");
  xml.text("TagSet", "");
  xml.close();
  auto document = xml.take();
  co_await answer_xml(c, std::move(document));
}

}  // namespace dunlin::s3
