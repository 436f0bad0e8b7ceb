#include "actors/s3_gateway/events/configuration.hpp"

#include "actors/s3_gateway/documents.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/policy/arn.hpp"

#include <fmt/format.h>

namespace dunlin::s3 {
namespace {

constexpr std::size_t notification_id_bytes_max = 255, key_filter_bytes_max = 1024;

/// As at AWS, a filter is written like the key in an event: form-encoded, with "+" for a space.
std::string filtered_text(const std::string& value) try {
  return form_decoded(value);
} catch (const failure&) {
  throw invalid_argument("FilterRule.Value", value,
                         "A filter is URL-encoded: write %25 for a percent sign.");
}

void read_key_filter(const xml_element& filter, events::Rule& rule) {
  expect_children(filter, {"S3Key"});
  const auto* key = filter.child("S3Key");
  if (!key) return;
  expect_children(*key, {}, {"FilterRule"});
  for (const auto& one : key->children) {
    expect_children(one, {"Name", "Value"});
    const auto name = lower(trimmed(one.text_of("Name")));
    const auto& value = child_of(one, "Value").text;
    const auto is_prefix = name == "prefix";
    if (!is_prefix && name != "suffix")
      throw invalid_argument("FilterRule.Name", name,
                             "The name of a filter rule must be either prefix or suffix.");
    if (is_prefix ? rule.has_prefix() : rule.has_suffix())
      throw error("InvalidArgument", "Cannot specify more than one " + name + " rule in a filter.");
    if (value.size() > key_filter_bytes_max)
      throw error("InvalidArgument", "The value of a filter rule may have at most 1024 bytes.");
    *(is_prefix ? rule.mutable_prefix() : rule.mutable_suffix()) = value;
    *(is_prefix ? rule.mutable_key_prefix() : rule.mutable_key_suffix()) = filtered_text(value);
  }
}

events::Rule read_notification_rule(const xml_element& element, const std::string& region,
                                    std::string_view account) {
  events::Rule rule;
  rule.set_is_topic(element.name == "TopicConfiguration");
  const auto* destination = rule.is_topic() ? "Topic" : "Queue";
  expect_children(element, {"Id", destination, "Filter"}, {"Event"});
  rule.set_arn(std::string(trimmed(child_of(element, destination).text)));
  for (const auto* service : {"sqs", "sns"})
    if (const auto begin = fmt::format("arn:aws:{}:{}:{}:", service, region, account);
        rule.arn().starts_with(begin))
      rule.set_target(rule.arn().substr(begin.size()));
  for (const auto& one : element.children) {
    if (one.name == "Filter") read_key_filter(one, rule);
    if (one.name != "Event") continue;
    const auto& name = *rule.add_events() = trimmed(one.text);
    const auto kinds = events::kinds_named(name);
    if (kinds == 0)
      throw invalid_argument("Event", name, "The event is not supported for notifications.");
    rule.set_kinds(rule.kinds() | kinds);
  }
  if (rule.kinds() == 0) throw malformed_xml("A configuration needs at least one Event.");
  rule.set_id(std::string(element.text_of("Id")));
  if (rule.id().empty()) rule.set_id(crypto::hex(crypto::md5::of(rule.SerializeAsString())));
  if (rule.id().size() > notification_id_bytes_max)
    throw error("InvalidArgument", "An Id may have at most 255 bytes.");
  return rule;
}

void write_key_filter(xml_writer& xml, const events::Rule& rule) {
  const auto add = [&](std::string_view name, std::string_view value) {
    xml.open("FilterRule");
    xml.text("Name", name);
    xml.text("Value", value);
    xml.close();
  };
  xml.open("Filter");
  xml.open("S3Key");
  if (rule.has_prefix()) add("Prefix", rule.prefix());
  if (rule.has_suffix()) add("Suffix", rule.suffix());
  xml.close();
  xml.close();
}

}  // namespace

events::Rules read_notifications(const xml_element& configuration, const std::string& region,
                                 std::string_view account) {
  if (configuration.child("CloudFunctionConfiguration") ||
      configuration.child("EventBridgeConfiguration"))
    throw error("NotImplemented",
                "Lambda and EventBridge are not implemented: name a queue or a topic.");
  expect_children(configuration, {}, {"QueueConfiguration", "TopicConfiguration"});
  events::Rules rules;
  for (const auto& element : configuration.children) {
    auto rule = read_notification_rule(element, region, account);
    for (const auto& other : rules.all()) {
      if (other.id() == rule.id())
        throw invalid_argument("Id", rule.id(), "Two configurations have the same Id.");
      if (overlap(other, rule))
        throw error("InvalidArgument",
                    "Configurations overlap: an event of one key may match only one of them.");
    }
    *rules.add_all() = std::move(rule);
    if (rules.all_size() > events::rules_max || rules.ByteSizeLong() > events::rules_bytes_max)
      throw error("InvalidArgument", "A bucket may have 100 configurations, of 32 KiB in all.");
  }
  return rules;
}

std::string notification_document(const events::Rules& rules) {
  xml_writer xml;
  xml.open_root("NotificationConfiguration");
  for (const auto& rule : rules.all()) {
    xml.open(rule.is_topic() ? "TopicConfiguration" : "QueueConfiguration");
    xml.text("Id", rule.id());
    xml.text(rule.is_topic() ? "Topic" : "Queue", rule.arn());
    for (const auto& name : rule.events())
      xml.text("Event", name);
    if (rule.has_prefix() || rule.has_suffix()) write_key_filter(xml, rule);
    xml.close();
  }
  xml.close();
  return xml.take();
}

}  // namespace dunlin::s3
