#include "actors/s3_gateway/lifecycle_rules.hpp"

#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/times.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/lifecycle/due.hpp"
#include "runtime/policy/iso_time.hpp"

#include <set>

namespace dunlin::s3 {

namespace {

using life_rule = v1::LifecycleRule;

constexpr std::size_t lifecycle_rules_max = 1000;
constexpr std::size_t rule_id_bytes_max = 255;
constexpr std::int64_t noncurrent_kept_max = 100;

/// 0: not given.
std::uint32_t count_in(const xml_element& in, std::string_view name,
                       std::int64_t most = INT32_MAX) {
  const auto number = number_in(in, name);
  if (number && (*number < 1 || *number > most))
    throw error("InvalidArgument", std::string(name) + " of " + in.name + " must be 1 to " +
                                       std::to_string(most) + ".");
  return static_cast<std::uint32_t>(number.value_or(0));
}

std::optional<std::uint64_t> size_in(const xml_element& in, std::string_view name) {
  const auto number = number_in(in, name);
  if (number && *number < 0)
    throw error("InvalidArgument", std::string(name) + " must not be negative.");
  return number;
}

void read_terms(life_rule& rule, const xml_element& in) {
  expect_children(in, {"Prefix", "ObjectSizeGreaterThan", "ObjectSizeLessThan"}, {"Tag"});
  if (const auto* prefix = in.child("Prefix")) rule.set_prefix(prefix->text);
  if (const auto size = size_in(in, "ObjectSizeGreaterThan")) rule.set_larger_than(*size);
  if (const auto size = size_in(in, "ObjectSizeLessThan")) rule.set_smaller_than(*size);
  for (const auto& child : in.children)
    if (child.name == "Tag") *rule.add_tags() = read_tag(child);
  std::set<std::string> keys;
  for (const auto& tag : rule.tags())
    if (!keys.insert(tag.name()).second)
      throw error("InvalidRequest", "A Filter names each tag key once.");
  check_tags(*rule.mutable_tags(), object_tags_max);
  if (rule.has_smaller_than() && rule.smaller_than() <= rule.larger_than())
    throw error("InvalidRequest", "ObjectSizeLessThan must be more than ObjectSizeGreaterThan.");
}

void read_filter(life_rule& rule, const xml_element& in) {
  const auto* filter = in.child("Filter");
  // A rule that names nobody must not be taken for one about everybody.
  if (!filter == !in.child("Prefix"))
    throw malformed_xml("A Rule needs a Filter, which may be empty, or else a Prefix.");
  if (!filter) {
    rule.set_form(life_rule::BARE_PREFIX);
    return rule.set_prefix(child_of(in, "Prefix").text);
  }
  if (filter->children.size() > 1) throw malformed_xml("Join the terms of a Filter by And.");
  const auto* all = filter->child("And");
  if (all) expect_children(*filter, {"And"});
  if (all) rule.set_form(life_rule::FILTER_AND);
  read_terms(rule, all ? *all : *filter);
}

std::int64_t date_in(const xml_element& in) {
  const auto date = policy::parse_iso_time(trimmed(in.text_of("Date")));
  if (!date || *date % lifecycle::day_ms != 0)
    throw error("InvalidArgument", "A Date is a midnight UTC, as 2030-01-31T00:00:00Z is.");
  return *date;
}

void read_transition(life_rule& rule, const xml_element& in) {
  const auto noncurrent = in.name != "Transition";
  const auto* const days_name = noncurrent ? "NoncurrentDays" : "Days";
  expect_children(in, {"StorageClass", days_name, noncurrent ? "NewerNoncurrentVersions" : "Date"});
  const std::string to(trimmed(child_of(in, "StorageClass").text));
  if (!classes::is_colder_tier(to))
    throw malformed_xml(
        "A Transition leads to STANDARD_IA, INTELLIGENT_TIERING, ONEZONE_IA, GLACIER_IR, GLACIER "
        "or "
        "DEEP_ARCHIVE.");
  for (const auto& other : rule.transitions())
    if (other.storage_class() == to && other.noncurrent() == noncurrent)
      throw error("InvalidRequest", "Each Transition of a Rule needs another StorageClass.");
  const auto days = size_in(in, days_name);
  if (days.has_value() == (in.child("Date") != nullptr))
    throw malformed_xml("A Transition has either days or a Date.");
  auto& made = *rule.add_transitions();
  made.set_storage_class(to);
  made.set_noncurrent(noncurrent);
  if (days > 0U) made.set_days(count_in(in, days_name));
  if (!days) made.set_date_ms(date_in(in));
  made.set_noncurrent_kept(count_in(in, "NewerNoncurrentVersions", noncurrent_kept_max));
}

void write_transition(xml_writer& xml, const life_rule::Transition& one) {
  xml.open(one.noncurrent() ? "NoncurrentVersionTransition" : "Transition");
  if (one.has_date_ms())
    xml.text("Date", iso_time(one.date_ms()));
  else
    xml.number(one.noncurrent() ? "NoncurrentDays" : "Days", one.days());
  if (one.noncurrent_kept() > 0) xml.number("NewerNoncurrentVersions", one.noncurrent_kept());
  xml.text("StorageClass", one.storage_class());
  xml.close();
}

void read_expiration(life_rule& rule, const xml_element& in) {
  expect_children(in, {"Days", "Date", "ExpiredObjectDeleteMarker"});
  rule.set_days(count_in(in, "Days"));
  if (const auto markers = truth_in(in, "ExpiredObjectDeleteMarker"))
    rule.set_lone_markers(*markers);
  if (in.child("Date")) rule.set_date_ms(date_in(in));
  if (in.children.empty() || (rule.days() > 0) + rule.has_date_ms() + rule.lone_markers() > 1)
    throw malformed_xml("An Expiration has one of Days, Date and ExpiredObjectDeleteMarker.");
}

void read_actions(life_rule& rule, const xml_element& in) {
  if (const auto* expiration = in.child("Expiration")) read_expiration(rule, *expiration);
  if (const auto* noncurrent = in.child("NoncurrentVersionExpiration")) {
    expect_children(*noncurrent, {"NoncurrentDays", "NewerNoncurrentVersions"});
    child_of(*noncurrent, "NoncurrentDays");
    rule.set_noncurrent_days(count_in(*noncurrent, "NoncurrentDays"));
    rule.set_noncurrent_kept(count_in(*noncurrent, "NewerNoncurrentVersions", noncurrent_kept_max));
  }
  if (const auto* uploads = in.child("AbortIncompleteMultipartUpload")) {
    expect_children(*uploads, {"DaysAfterInitiation"});
    child_of(*uploads, "DaysAfterInitiation");
    rule.set_upload_days(count_in(*uploads, "DaysAfterInitiation"));
  }
  for (const auto& child : in.children)
    if (child.name.ends_with("Transition")) read_transition(rule, child);
  if (rule.transitions().empty() && !in.child("Expiration") && rule.noncurrent_days() == 0 &&
      rule.upload_days() == 0)
    throw error("InvalidRequest", "A Rule needs at least one action.");
  if ((rule.upload_days() > 0 || rule.lone_markers()) &&
      (!rule.tags().empty() || rule.has_larger_than() || rule.has_smaller_than()))
    throw error("InvalidRequest",
                "Uploads and delete markers have neither tags nor a size: give them a Rule of "
                "their own.");
  if (rule.noncurrent_kept() > 0 && rule.form() == life_rule::BARE_PREFIX)
    throw error("InvalidRequest", "NewerNoncurrentVersions needs a Rule with a Filter.");
}

life_rule read_life_rule(const xml_element& in) {
  expect_children(in,
                  {"ID", "Status", "Filter", "Prefix", "Expiration", "NoncurrentVersionExpiration",
                   "AbortIncompleteMultipartUpload"},
                  {"Transition", "NoncurrentVersionTransition"});
  life_rule rule;
  rule.set_id(std::string(in.text_of("ID")));
  if (rule.id().size() > rule_id_bytes_max)
    throw error("InvalidArgument", "The ID of a Rule has at most 255 characters.");
  const auto status = trimmed(in.text_of("Status"));
  if (status != "Enabled" && status != "Disabled")
    throw malformed_xml("The Status of a Rule is Enabled or Disabled.");
  rule.set_enabled(status == "Enabled");
  read_filter(rule, in);
  read_actions(rule, in);
  return rule;
}

void write_filter(xml_writer& xml, const life_rule& rule) {
  if (rule.form() == life_rule::BARE_PREFIX) return xml.text("Prefix", rule.prefix());
  xml.open("Filter");
  if (rule.form() == life_rule::FILTER_AND) xml.open("And");
  if (rule.has_prefix()) xml.text("Prefix", rule.prefix());
  write_tags(xml, rule.tags());
  if (rule.has_larger_than()) xml.number("ObjectSizeGreaterThan", rule.larger_than());
  if (rule.has_smaller_than()) xml.number("ObjectSizeLessThan", rule.smaller_than());
  if (rule.form() == life_rule::FILTER_AND) xml.close();
  xml.close();
}

void write_actions(xml_writer& xml, const life_rule& rule) {
  if (rule.days() > 0 || rule.has_date_ms() || rule.has_lone_markers()) {
    xml.open("Expiration");
    if (rule.days() > 0) xml.number("Days", rule.days());
    if (rule.has_date_ms()) xml.text("Date", iso_time(rule.date_ms()));
    if (rule.has_lone_markers()) xml.boolean("ExpiredObjectDeleteMarker", rule.lone_markers());
    xml.close();
  }
  if (rule.noncurrent_days() > 0) {
    xml.open("NoncurrentVersionExpiration");
    xml.number("NoncurrentDays", rule.noncurrent_days());
    if (rule.noncurrent_kept() > 0) xml.number("NewerNoncurrentVersions", rule.noncurrent_kept());
    xml.close();
  }
  for (const auto& one : rule.transitions())
    write_transition(xml, one);
  if (rule.upload_days() == 0) return;
  xml.open("AbortIncompleteMultipartUpload");
  xml.number("DaysAfterInitiation", rule.upload_days());
  xml.close();
}

}  // namespace

v1::LifecycleRules read_lifecycle(const xml_element& configuration) {
  expect_children(configuration, {}, {"Rule"});
  if (configuration.children.empty() || configuration.children.size() > lifecycle_rules_max)
    throw malformed_xml("Give 1 to 1000 elements Rule.");
  v1::LifecycleRules all;
  std::set<std::string> ids;
  for (const auto& element : configuration.children) {
    auto& rule = *all.add_rules() = read_life_rule(element);
    if (rule.id().empty())
      rule.set_id(
          crypto::hex(crypto::md5::of(std::to_string(ids.size()) + rule.SerializeAsString())));
    if (!ids.insert(rule.id()).second)
      throw error("InvalidArgument", "Each Rule needs an ID of its own.");
  }
  return all;
}

void write_lifecycle(xml_writer& xml, const v1::LifecycleRules& all) {
  for (const auto& rule : all.rules()) {
    xml.open("Rule");
    xml.text("ID", rule.id());
    write_filter(xml, rule);
    xml.text("Status", rule.enabled() ? "Enabled" : "Disabled");
    write_actions(xml, rule);
    xml.close();
  }
}

}  // namespace dunlin::s3
