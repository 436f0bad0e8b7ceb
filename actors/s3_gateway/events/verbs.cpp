#include "actors/s3_gateway/events/verbs.hpp"

#include "actors/s3_gateway/audit/access_lines.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/events/configuration.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "actors/s3_gateway/verbs.hpp"

#include <set>

namespace dunlin::s3 {

/// A client learns neither which other targets exist, nor what a target has answered.
static failure unusable_destination(const events::Rule& rule, const std::string& why) {
  return invalid_argument(
      rule.arn(), why,
      "Unable to validate the following destination configurations: " + rule.arn() + ". " + why);
}

task<void> get_notifications(context& c) {
  const auto stored = co_await rules_of_bucket(c);
  events::Rules rules;
  rules.ParseFromString(stored.notifications());
  auto answering = answer_xml(c, notification_document(rules));
  co_await answering;
}

task<void> put_notifications(context& c) {
  const auto configuration = co_await read_body_as(c, "NotificationConfiguration");
  const auto& set = c.world.options();
  auto rules = read_notifications(configuration, set.region, c.bucket_account());
  for (const auto& rule : rules.all())
    if (!set.may_notify || !set.may_notify(rule.target(), c.bucket))
      throw unusable_destination(rule, "The operator has defined no such target for this bucket.");
  const auto is_tested = lower(header_text(c.request(), skip_validation)) != "true";
  std::set<std::string> tested;
  for (const auto& rule : rules.all()) {
    if (!is_tested || !tested.insert(rule.target()).second) continue;
    auto testing = c.world.test_target(rule.target(), c.bucket.name());
    const auto taken = co_await testing;
    if (!taken || !*taken)
      throw unusable_destination(rule, "The target did not take the test event.");
  }
  rules.set_bucket(c.bucket.name());
  rules.set_owner(shown_user(c.bucket.owner(), accounts::default_id));
  v1::BucketRules wanted;
  wanted.set_notifications(rules.all().empty() ? "" : rules.SerializeAsString());
  auto storing = set_rules(c, c.bucket.id(), std::move(wanted));
  co_await storing;
  co_await answer_status(c, 200);
}

void note_cause(context& c) {
  auto& cause = c.world.cause.emplace();
  if (c.what->name == "PostObject") cause.set_operation(v1::Cause::POST);
  if (contains({"CopyObject", "RenameObject", "RewindObject"}, c.what->name))
    cause.set_operation(v1::Cause::COPY);
  if (c.what->name == "DeleteObjectTagging") cause.set_operation(v1::Cause::DELETE_TAGS);
  cause.set_principal(c.anonymous() ? "Anonymous" : shown_user(c.user, c.bucket_account()));
  if (is_log_delivery(c.request())) cause.set_principal(std::string(audit::logging_service));
  if (!c.is_foreign()) cause.set_address(address_of(c.request().peer));
}

}  // namespace dunlin::s3
