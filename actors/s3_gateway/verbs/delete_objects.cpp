#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/digests.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/foreign_versions.hpp"
#include "actors/s3_gateway/removal.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/version_id.hpp"

#include <utility>
#include <vector>

namespace dunlin::s3 {

namespace {

constexpr std::size_t keys_max = 1000;

/// One Object of the request, and what becomes of it.
struct entry {
  removal_wish wish;
  std::optional<std::string> version_text;
  v1::Removal done{};
  std::optional<failure> refused{};
};

entry read_entry(const xml_element& object) {
  for (const auto& field : object.children)
    if (!contains({"Key", "VersionId", "ETag", "DunlinTick"}, field.name))
      throw error("NotImplemented", "Deleting by " + field.name + " is not implemented");
  entry out;
  out.wish.set_key(child_of(object, "Key").text);
  if (out.wish.key().empty()) throw error("MalformedXML");
  if (out.wish.key().size() > key_bytes_max) throw error("KeyTooLongError");
  if (const auto etag = unquoted(object.text_of("ETag")); !etag.empty())
    out.wish.mutable_precondition()->add_if_match(etag.substr(0, key_bytes_max));
  if (const auto tick = object.text_of("DunlinTick"); !tick.empty())
    out.wish.mutable_precondition()->set_if_tick(tick_in(tick));
  const auto version = trimmed(object.text_of("VersionId"));
  if (version.empty()) return out;
  out.version_text = version;
  return out;
}

std::vector<entry> read_entries(const xml_element& document) {
  std::vector<entry> all;
  for (const auto& object : document.children)
    if (object.name == "Object" && all.size() <= keys_max) all.push_back(read_entry(object));
  if (all.empty() || all.size() > keys_max) throw error("MalformedXML");
  return all;
}

/// Of each entry: whether the user may what `action_of` names. Of no action nobody is asked.
template <class ActionOf>
task<std::vector<bool>> may_do(context& c, const std::vector<entry>& all, ActionOf action_of) {
  std::vector<permission> wanted;
  for (const auto& one : all) {
    const std::string_view action = action_of(one);
    if (action.empty()) continue;
    wanted.push_back({action, policy::object_arn(c.where.bucket, one.wish.key())});
    if (one.version_text) wanted.back().facts.push_back({"s3:versionid", *one.version_text});
  }
  std::vector<bool> said;
  if (!wanted.empty()) said = co_await may_each(c, std::move(wanted));
  std::vector<bool> each;
  auto next = said.begin();
  for (const auto& one : all)
    each.push_back(std::string_view(action_of(one)).empty() || *next++);
  co_return each;
}

const char* to_delete(const entry& one) {
  return one.version_text ? "s3:DeleteObjectVersion" : "s3:DeleteObject";
}

const char* to_compare(const entry& one) {
  const auto& etags = one.wish.precondition().if_match();
  return etags.empty() || etags[0] == "*" ? "" : "s3:GetObject";
}

const char* to_bypass(const entry& one) {
  return one.version_text ? "s3:BypassGovernanceRetention" : "";
}

task<void> judge_entries(context& c, std::vector<entry>& all) {
  const auto deletes = co_await may_do(c, all, to_delete);
  const auto compares = co_await may_do(c, all, to_compare);
  std::vector<bool> bypasses(all.size(), false);
  if (asks_to_bypass(c.request())) bypasses = co_await may_do(c, all, to_bypass);
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto& one = all[i];
    one.refused.reset();
    one.wish.set_bypass_governance(one.version_text && bypasses[i]);
    if (!deletes[i] || !compares[i]) one.refused = error("AccessDenied");
    if (one.refused || !one.version_text) continue;
    const auto id = co_await resolve_version(c, one.wish.key(), *one.version_text);
    if (id)
      *one.wish.mutable_version() = *id;
    else
      one.refused = error("NoSuchVersion");
  }
}

/// False: the bucket is sealed.
task<bool> remove_what_may(context& c, std::vector<entry>& all) {
  co_await judge_entries(c, all);
  std::vector<removal_wish> wishes;
  for (const auto& one : all)
    if (!one.refused) wishes.push_back(one.wish);
  const auto done = co_await remove_all(c, wishes);
  std::size_t next = 0;
  for (auto& one : all) {
    if (one.refused) continue;
    one.done = done ? (*done)[next++] : removal_of_nothing(one.wish);
    if (one.done.status() != v1::CommandReply::OK) one.refused = error_of(one.done.status());
  }
  co_return done.has_value();
}

void note_outcome(const entry& one, audit::object_result& to) {
  to.error = one.refused ? one.refused->code : "";
  if (one.refused || !one.done.marker()) return;
  to.delete_marker = audit::marker_change(one.version_text.has_value());
  if (!one.version_text) to.version = show_version(one.done.version());
}

void write_entry(xml_writer& xml, const entry& one) {
  xml.open(one.refused ? "Error" : "Deleted");
  xml.text("Key", one.wish.key());
  if (one.version_text) xml.text("VersionId", *one.version_text);
  if (one.refused) {
    xml.text("Code", one.refused->code);
    xml.text("Message", one.refused->message);
  } else if (one.done.marker()) {
    xml.boolean("DeleteMarker", true);
    xml.text("DeleteMarkerVersionId", one.version_text.value_or(show_version(one.done.version())));
  }
  xml.close();
}

/// Signed bytes are proof enough; without them S3 wants a digest.
void expect_digest(const context& c) {
  if (c.proof.payload_hash != unsigned_payload && c.proof.payload_hash != unsigned_chunks) return;
  content_digests promised;
  promised.expect_md5(c.request());
  promised.expect_checksum(c.request());
  if (!promised.promises_any())
    throw error("InvalidRequest", "Missing required header for this request: Content-MD5");
}

}  // namespace

task<void> delete_objects(context& c) {
  expect_digest(c);
  const auto request = co_await read_body_as(c, "Delete", xml_list_bytes_max);
  auto all = read_entries(request);
  for (const auto& one : all)
    c.audit_objects.push_back(
        {one.wish.key(), one.version_text.value_or(""), audit::unknown_outcome});
  const bool lives = co_await remove_what_may(c, all);
  // A sealed bucket may have a successor by now, and in that the keys may be there (O4).
  bool same = true;
  if (!lives) same = co_await still_the_bucket(c);
  if (!same) co_await remove_what_may(c, all);
  for (std::size_t i = 0; i < all.size(); ++i)
    note_outcome(all[i], c.audit_objects[i]);
  const bool quiet = trimmed(request.text_of("Quiet")) == "true";
  xml_writer xml;
  xml.open_root("DeleteResult");
  for (const auto& one : all)
    if (!one.refused && !quiet) write_entry(xml, one);
  for (const auto& one : all)
    if (one.refused) write_entry(xml, one);
  xml.close();
  auto document = xml.take();
  co_await answer_xml(c, std::move(document));
}

}  // namespace dunlin::s3
