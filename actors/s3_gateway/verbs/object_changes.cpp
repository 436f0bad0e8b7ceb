/// What a version has beside its bytes, and may get later: tags, retention, legal hold.
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/foreign_versions.hpp"
#include "actors/s3_gateway/object_lock.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/object_write.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/bucket_settings.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

/// For operations whose body has what policies ask about.
task<void> expect_right_with(context& c, further_facts facts) {
  c.judged.reset();
  std::vector<permission> wanted(1, permission_of(*c.what, c.where));
  wanted.front().facts = std::move(facts);
  return expect_rights(c, std::move(wanted));
}

task<void> answer_detail(context& c, const v1::ObjectRecord& of, xml_writer& xml) {
  xml.close();
  std::vector<http::header> headers;
  add_version_id(headers, c, of);
  return answer_xml(c, xml.take(), std::move(headers));
}

/// Why a version has no retention or hold.
task<failure> no_lock(context& c) {
  const auto rules = co_await rules_of_bucket(c);
  co_return rules.has_lock() ? error("NoSuchObjectLockConfiguration")
                             : error_of(v1::CommandReply::BUCKET_STATE);
}

}  // namespace

task<void> change_version(context& c, v1::ChangeObject change, int status) {
  change.set_bucket_id(c.bucket.id());
  change.set_key(c.where.key);
  const auto version = co_await requested_version(c);
  if (version) *change.mutable_version() = *version;
  if (c.judged) {
    const auto judged = co_await resolve_object(c, true);
    change.mutable_precondition()->set_if_tick(judged.tick);
  }
  v1::Command command;
  *command.mutable_change_object() = std::move(change);
  const auto reply = co_await execute_on_object(c, c.where.key, std::move(command));
  if (reply.status() == v1::CommandReply::PRECONDITION_FAILED)
    throw error("ServiceUnavailable", "The object was changed meanwhile. Try again.");
  expect_ok(reply.status());
  std::vector<http::header> headers;
  auto shown = co_await look_up_shown_version(c, reply.version());
  if (reply.version() != 0 || find_setting(c.bucket, v1::BucketSetting::VERSIONS))
    headers.push_back({"x-amz-version-id", std::move(shown)});
  co_await answer(c, status, std::move(headers), std::string());
}

task<void> get_object_tags(context& c) {
  const auto found = co_await resolve_object(c, false);
  xml_writer xml;
  xml.open_root("Tagging");
  xml.open("TagSet");
  write_tags(xml, found.record->object().tags());
  xml.close();
  co_await answer_detail(c, found.record->object(), xml);
}

task<void> put_object_tags(context& c) {
  const auto tagging = co_await read_body_as(c, "Tagging");
  v1::ChangeObject change;
  *change.mutable_tags()->mutable_all() = read_tags(child_of(tagging, "TagSet"), object_tags_max);
  auto facts = policy::facts_of_tags(change.tags().all());
  co_await expect_right_with(c, std::move(facts));
  co_await change_version(c, std::move(change), 200);
}

task<void> delete_object_tags(context& c) {
  v1::ChangeObject change;
  change.mutable_tags();
  return change_version(c, std::move(change), 204);
}

task<void> get_retention(context& c) {
  const auto found = co_await resolve_object(c, true);
  const auto& object = found.record->object();
  if (!object.has_retention()) {
    auto why = co_await no_lock(c);
    throw why;
  }
  xml_writer xml;
  xml.open_root("Retention");
  xml.text("Mode", v1::Retention::Mode_Name(object.retention().mode()));
  xml.text("RetainUntilDate", exact_iso_time(object.retention().until_ms()));
  co_await answer_detail(c, object, xml);
}

task<void> put_retention(context& c) {
  const auto wanted = co_await read_body_as(c, "Retention");
  expect_children(wanted, {"Mode", "RetainUntilDate"});
  v1::ChangeObject change;
  auto& retention = *change.mutable_retention();  // an empty one takes it off
  if (!wanted.children.empty()) {
    const auto mode = retention_mode(trimmed(wanted.text_of("Mode")));
    if (!mode) throw malformed_xml("The Mode must be GOVERNANCE or COMPLIANCE.");
    retention =
        read_retention(*mode, trimmed(child_of(wanted, "RetainUntilDate").text), c.world.now_ms());
  }
  auto facts = policy::facts_of_retention(retention, c.world.now_ms());
  co_await expect_right_with(c, std::move(facts));
  const bool bypass = co_await bypasses_governance(c);
  change.set_bypass_governance(bypass);
  co_await change_version(c, std::move(change), 200);
}

task<void> get_legal_hold(context& c) {
  const auto found = co_await resolve_object(c, true);
  const auto& object = found.record->object();
  if (object.legal_hold() == v1::HOLD_UNSET) {
    auto why = co_await no_lock(c);
    throw why;
  }
  xml_writer xml;
  xml.open_root("LegalHold");
  xml.text("Status", word_of(object.legal_hold()));
  co_await answer_detail(c, object, xml);
}

task<void> put_legal_hold(context& c) {
  const auto wanted = co_await read_body_as(c, "LegalHold");
  expect_children(wanted, {"Status"});
  const auto hold = legal_hold(trimmed(wanted.text_of("Status")));
  if (!hold) throw malformed_xml("The Status must be ON or OFF.");
  auto facts = policy::facts_of_legal_hold(*hold);
  co_await expect_right_with(c, std::move(facts));
  v1::ChangeObject change;
  change.set_legal_hold(*hold);
  co_await change_version(c, std::move(change), 200);
}

}  // namespace dunlin::s3
