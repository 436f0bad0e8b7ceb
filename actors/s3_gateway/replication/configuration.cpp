#include "actors/s3_gateway/replication/configuration.hpp"

#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/kms/key_names.hpp"
#include "runtime/policy/arn.hpp"

namespace dunlin::s3 {
namespace {

using replica_rule = replication::Rule;

constexpr std::string_view destination_arn = "arn:aws:s3:::";
/// Each write to the bucket reads all its rules.
constexpr std::size_t replica_rules_max = 1000, replica_rule_bytes_max = 64U << 10U,
                      destinations_max = 28;

bool has_enabled_status(const xml_element& in) {
  const auto status = trimmed(in.text_of("Status"));
  if (status != "Enabled" && status != "Disabled")
    throw malformed_xml("The Status of " + in.name + " must be Enabled or Disabled.");
  return status == "Enabled";
}

void refuse_elements(const xml_element& in, const names& unbuilt) {
  for (const auto name : unbuilt)
    if (in.child(name))
      throw error("NotImplemented",
                  std::string(name) + " is not implemented for replication rules.");
}

/// Tools send some options although they are switched off. `span` names a child with Minutes.
replica_rule::Disabled read_disabled(const xml_element& in, std::string_view span = {}) {
  expect_children(in, {"Status", span});
  if (has_enabled_status(in))
    throw error("NotImplemented", in.name + " is not implemented, so its Status must be Disabled.");
  replica_rule::Disabled option;
  const auto* time = in.child(span);
  if (!time) return option;
  expect_children(*time, {"Minutes"});
  const auto minutes = number_in(*time, "Minutes");
  if (minutes && (*minutes < 0 || *minutes > INT32_MAX))
    throw error("InvalidArgument", "Minutes are 0 to 2147483647.");
  if (minutes) option.set_minutes(*minutes);
  return option;
}

void write_disabled(xml_writer& xml, std::string_view name, const replica_rule::Disabled& option,
                    std::string_view span = {}) {
  xml.open(name);
  xml.text("Status", "Disabled");
  if (option.has_minutes()) {
    xml.open(span);
    xml.number("Minutes", option.minutes());
    xml.close();
  }
  xml.close();
}

void read_replica_selection(const xml_element& in, replica_rule& rule) {
  if (const auto* option = in.child("ExistingObjectReplication"))
    *rule.mutable_existing_objects() = read_disabled(*option);
  const auto* criteria = in.child("SourceSelectionCriteria");
  if (!criteria) return;
  expect_children(*criteria, {"SseKmsEncryptedObjects", "ReplicaModifications"});
  if (const auto* option = criteria->child("SseKmsEncryptedObjects")) {
    expect_children(*option, {"Status"});
    rule.set_kms_objects_enabled(has_enabled_status(*option));
    if (!rule.kms_objects_enabled()) rule.mutable_kms_objects();
  }
  if (const auto* option = criteria->child("ReplicaModifications"))
    *rule.mutable_replica_modifications() = read_disabled(*option);
}

void write_replica_selection(xml_writer& xml, const replica_rule& rule) {
  if (rule.has_existing_objects())
    write_disabled(xml, "ExistingObjectReplication", rule.existing_objects());
  if (!rule.kms_objects_enabled() && !rule.has_kms_objects() && !rule.has_replica_modifications())
    return;
  xml.open("SourceSelectionCriteria");
  if (rule.kms_objects_enabled()) {
    xml.open("SseKmsEncryptedObjects");
    xml.text("Status", "Enabled");
    xml.close();
  }
  if (rule.has_kms_objects()) write_disabled(xml, "SseKmsEncryptedObjects", rule.kms_objects());
  if (rule.has_replica_modifications())
    write_disabled(xml, "ReplicaModifications", rule.replica_modifications());
  xml.close();
}

void read_replica_filter(const xml_element& in, replica_rule& rule) {
  const auto* filter = in.child("Filter");
  const auto* markers = in.child("DeleteMarkerReplication");
  if (!filter) {
    if (markers || rule.priority() != 0)
      throw error("InvalidRequest", "Priority and DeleteMarkerReplication need a Filter.");
    rule.set_form(replica_rule::BARE_PREFIX);
    rule.set_delete_markers(true);
    if (const auto* prefix = in.child("Prefix")) rule.set_prefix(prefix->text);
    return;
  }
  if (in.child("Prefix") || filter->children.size() > 1)
    throw malformed_xml("A Rule has one Prefix, or a Filter with one Prefix, Tag or And.");
  if (!markers)
    throw error("InvalidRequest", "A Rule with a Filter needs DeleteMarkerReplication.");
  expect_children(*markers, {"Status"});
  rule.set_delete_markers(has_enabled_status(*markers));
  if (filter->child("And")) rule.set_form(replica_rule::FILTER_AND);
  const auto& terms = filter->child("And") ? filter->children[0] : *filter;
  expect_children(terms, {"Prefix"}, {"Tag"});
  for (const auto& term : terms.children)
    if (term.name == "Tag")
      *rule.add_tags() = read_tag(term);
    else
      rule.set_prefix(term.text);
  check_tags(*rule.mutable_tags(), object_tags_max);
  if (rule.delete_markers() && !rule.tags().empty())
    throw error("InvalidRequest", "A Rule that filters by tags cannot replicate delete markers.");
}

void read_replica_destination(const xml_element& in, replica_rule& rule) {
  refuse_elements(in, {"AccessControlTranslation"});
  expect_children(in, {"Bucket", "StorageClass", "Account", "ReplicationTime", "Metrics",
                       "EncryptionConfiguration"});
  if (const auto* option = in.child("EncryptionConfiguration")) {
    expect_children(*option, {"ReplicaKmsKeyID"});
    rule.set_replica_kms_key(std::string(trimmed(option->text_of("ReplicaKmsKeyID"))));
    if (const auto& id = rule.replica_kms_key(); !kms::parse_key_id(id, accounts::default_id))
      throw invalid_argument("ReplicaKmsKeyID", id, "Give the name or the ARN of a KMS key.");
  }
  if (const auto* option = in.child("ReplicationTime"))
    *rule.mutable_replication_time() = read_disabled(*option, "Time");
  if (const auto* option = in.child("Metrics"))
    *rule.mutable_metrics() = read_disabled(*option, "EventThreshold");
  const auto arn = trimmed(child_of(in, "Bucket").text);
  if (arn.starts_with(destination_arn))
    rule.set_destination(std::string(arn.substr(destination_arn.size())));
  if (!valid_bucket_name(rule.destination()) &&
      !rule.destination().starts_with(replication::store_prefix))
    throw invalid_argument("Bucket", arn,
                           "The destination is arn:aws:s3:::BUCKET or arn:aws:s3:::store:NAME.");
  rule.set_storage_class(std::string(trimmed(in.text_of("StorageClass"))));
  if (!contains(names{"", "STANDARD", "REDUCED_REDUNDANCY", "STANDARD_IA", "ONEZONE_IA",
                      "INTELLIGENT_TIERING", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"},
                rule.storage_class()))
    throw malformed_xml("The StorageClass is unknown.");
  rule.set_account(std::string(trimmed(in.text_of("Account"))));
  if (!rule.account().empty() && policy::account_named(rule.account()).empty())
    throw invalid_argument("Account", rule.account(), "There is no such account.");
}

replica_rule read_replica_rule(const xml_element& in) {
  expect_children(
      in, {"ID", "Priority", "Prefix", "Filter", "Status", "Destination", "DeleteMarkerReplication",
           "SourceSelectionCriteria", "ExistingObjectReplication"});
  replica_rule rule;
  read_replica_selection(in, rule);
  rule.set_enabled(has_enabled_status(in));
  if (const auto priority = number_in(in, "Priority")) {
    if (*priority < 0 || *priority > INT32_MAX)
      throw error("InvalidArgument", "A Priority is 0 to 2147483647.");
    rule.set_priority(*priority);
  }
  read_replica_filter(in, rule);
  read_replica_destination(child_of(in, "Destination"), rule);
  const auto id = in.text_of("ID");
  if (id.size() > 255 || !valid_utf8(id))
    throw error("InvalidArgument", "The ID of a Rule is a text of at most 255 bytes.");
  rule.set_id(id.empty() ? crypto::hex(crypto::md5::of(rule.SerializeAsString()))
                         : std::string(id));
  return rule;
}

void write_replica_filter(xml_writer& xml, const replica_rule& rule) {
  const auto is_bare = rule.form() == replica_rule::BARE_PREFIX;
  if (!is_bare) xml.open("Filter");
  if (rule.form() == replica_rule::FILTER_AND) xml.open("And");
  if (rule.has_prefix()) xml.text("Prefix", rule.prefix());
  write_tags(xml, rule.tags());
  if (rule.form() == replica_rule::FILTER_AND) xml.close();
  if (is_bare) return;
  xml.close();
  xml.open("DeleteMarkerReplication");
  xml.text("Status", rule.delete_markers() ? "Enabled" : "Disabled");
  xml.close();
}

}  // namespace

replication::Rules read_replication(const xml_element& configuration) {
  expect_children(configuration, {"Role"}, {"Rule"});
  replication::Rules rules;
  rules.set_role(std::string(trimmed(child_of(configuration, "Role").text)));
  if (policy::holder_of_arn(policy::holder::role, rules.role()).empty() ||
      !valid_utf8(rules.role()))
    throw invalid_argument("Role", rules.role(), "The Role is the ARN of an IAM role.");
  if (configuration.children.size() < 2 || configuration.children.size() > replica_rules_max + 1)
    throw malformed_xml("A configuration has 1 to 1000 rules.");
  std::set<std::string> ids, destinations;
  std::set<std::uint32_t> priorities;
  for (const auto& child : configuration.children) {
    if (child.name != "Rule") continue;
    const auto& rule = *rules.add_all() = read_replica_rule(child);
    destinations.insert(rule.destination());
    if (!ids.insert(rule.id()).second)
      throw error("InvalidArgument", "Each Rule needs an ID of its own.");
    if (rule.form() != replica_rule::BARE_PREFIX && !priorities.insert(rule.priority()).second)
      throw error("InvalidRequest", "Each Rule needs a Priority of its own.");
  }
  if (destinations.size() > destinations_max || rules.ByteSizeLong() > replica_rule_bytes_max)
    throw error("InvalidRequest",
                "The rules have at most 28 destinations, and 64 KiB of names, prefixes and tags.");
  return rules;
}

std::string replication_document(const replication::Rules& rules) {
  xml_writer xml;
  xml.open_root("ReplicationConfiguration");
  xml.text("Role", rules.role());
  for (const auto& rule : rules.all()) {
    xml.open("Rule");
    xml.text("ID", rule.id());
    if (rule.has_priority()) xml.number("Priority", rule.priority());
    xml.text("Status", rule.enabled() ? "Enabled" : "Disabled");
    write_replica_filter(xml, rule);
    write_replica_selection(xml, rule);
    xml.open("Destination");
    xml.text("Bucket", std::string(destination_arn) + rule.destination());
    if (!rule.account().empty()) xml.text("Account", rule.account());
    if (!rule.storage_class().empty()) xml.text("StorageClass", rule.storage_class());
    if (!rule.replica_kms_key().empty()) {
      xml.open("EncryptionConfiguration");
      xml.text("ReplicaKmsKeyID", rule.replica_kms_key());
      xml.close();
    }
    if (rule.has_replication_time())
      write_disabled(xml, "ReplicationTime", rule.replication_time(), "Time");
    if (rule.has_metrics()) write_disabled(xml, "Metrics", rule.metrics(), "EventThreshold");
    xml.close();
    xml.close();
  }
  xml.close();
  return xml.take();
}

}  // namespace dunlin::s3
