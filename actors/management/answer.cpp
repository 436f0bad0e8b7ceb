#include "actors/management/answer.hpp"

#include "actors/management/limited_keys.hpp"
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/times.hpp"
#include "messages/key_limits.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/policy/facts.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <string>

namespace dunlin::iam {

static void write_particulars(s3::xml_writer& xml, const v1::Particulars& of) {
  xml.text("Path", of.path().empty() ? "/" : of.path());
  if (of.tags().empty()) return;
  xml.open("Tags");
  for (const auto& tag : of.tags())
    write_tag(xml, tag);
  xml.close();
}

void write_tag(s3::xml_writer& xml, const v1::Header& tag) {
  xml.open("member");
  xml.text("Key", tag.name());
  xml.text("Value", tag.value());
  xml.close();
}

void write_holder(s3::xml_writer& xml, std::string_view element, const v1::UserRecord& holder) {
  const auto kind = policy::kind_of(holder.name());
  const auto& particulars = holder.particulars();
  xml.open(element);
  write_particulars(xml, particulars);
  xml.text(name_parameter(kind), policy::plain_name(holder.name()));
  xml.text(std::string(title_of(kind)) + "Id", policy::unique_id(holder));
  xml.text("Arn", policy::principal_arn(holder));
  xml.text("CreateDate", s3::iso_time(holder.created_ms()));
  if (kind == policy::holder::role) {
    xml.text("AssumeRolePolicyDocument", s3::percent_encode(particulars.trust(), false));
    if (!particulars.description().empty()) xml.text("Description", particulars.description());
    xml.number("MaxSessionDuration", particulars.session_seconds_max());
  }
  xml.close();
}

void write_key(s3::xml_writer& xml, const v1::AccessKeyRecord& key) {
  xml.text("UserName", policy::plain_name(key.user()));
  xml.text("AccessKeyId", key.access_key());
  xml.text("Status", is_active(key) ? "Active" : "Inactive");
  xml.text("CreateDate", s3::iso_time(key.created_ms()));
  write_limits(xml, key);
}

std::string version_id(std::uint32_t version) { return "v" + std::to_string(version); }

void write_policy(s3::xml_writer& xml, std::string_view element, const v1::PolicyRecord& policy) {
  xml.open(element);
  xml.text("PolicyName", policy::plain_name(policy.name()));
  xml.text("PolicyId", policy::unique_id("ANPA", policy.name(), policy.created_ms()));
  xml.text("Arn", policy::policy_arn(policy.name(), policy.particulars().path()));
  write_particulars(xml, policy.particulars());
  xml.text("DefaultVersionId", version_id(policy.version()));
  xml.number("AttachmentCount", policy.attachments());
  xml.number("PermissionsBoundaryUsageCount", 0);
  xml.boolean("IsAttachable", true);
  if (!policy.description().empty()) xml.text("Description", policy.description());
  xml.text("CreateDate", s3::iso_time(policy.created_ms()));
  xml.text("UpdateDate", s3::iso_time(policy.changed_ms()));
  xml.close();
}

void write_version(s3::xml_writer& xml, std::string_view element, const v1::PolicyVersion& version,
                   bool is_default) {
  xml.open(element);
  if (!version.document().empty())
    xml.text("Document", s3::percent_encode(version.document(), false));
  xml.text("VersionId", version_id(version.version()));
  xml.boolean("IsDefaultVersion", is_default);
  xml.text("CreateDate", s3::iso_time(version.created_ms()));
  xml.close();
}

task<holder_map> find_holders(call& at, policy::holder kind, holder_filter wanted,
                              std::string after, std::size_t most) {
  holder_map found;
  after = std::max(after, policy::stored_name(kind, "", at.account));
  const auto is_in_range = [&](const std::string& name) {
    return name == policy::stored_name(kind, policy::plain_name(name), at.account);
  };
  for (bool more = true; more;) {
    v1::PartitionQuery query;
    query.mutable_list_users()->set_after(after);
    query.mutable_list_users()->set_items_max(listed_at_once);
    const auto reply = co_await ask_root(at, std::move(query));
    s3::expect_ok(reply.status());
    for (const auto& one : reply.users())
      if (is_in_range(one.name()) && wanted(one)) found[one.name()] = one;
    after = reply.next_after();
    more = reply.truncated() && found.size() <= most && is_in_range(after);
  }
  co_return found;
}

task<void> write_holders(call& at, policy::holder kind, holder_filter wanted) {
  const auto page = read_page(at);
  const auto found = co_await find_holders(at, kind, std::move(wanted), page.after, page.items_max);
  write_names(at, std::views::keys(found), std::string(title_of(kind)) + "s",
              [&](const std::string& name) { write_holder(at.xml, "member", found.at(name)); });
}

}  // namespace dunlin::iam
