#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/copying.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/object_write.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/bucket_settings.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

bool replaces(const http::request& request, const std::string& directive) {
  const auto value = find_list(request, directive).value_or("COPY");
  if (value != "COPY" && value != "REPLACE")
    throw error("InvalidArgument", directive + " must be COPY or REPLACE.");
  return value == "REPLACE";
}

failure replaced_meanwhile() {
  return error("ServiceUnavailable", "The object was changed during its copy. Try again.");
}

task<void> answer_copy(context& c, const copy_source& source, const v1::ObjectRecord& copy) {
  xml_writer xml;
  xml.open_root("CopyObjectResult");
  xml.text("LastModified", iso_time(copy.modified_ms()));
  xml.text("ETag", "\"" + copy.etag() + "\"");
  write_checksum(xml, copy.checksum(), copy.parts_size());
  xml.close();
  auto headers = written_headers(c, copy);
  source.add_version(headers);
  return answer_xml(c, xml.take(), std::move(headers));
}

bool keeps_its_bytes(const context& c, const copy_source& source, const v1::ObjectRecord& copy) {
  return is_stored_alike(source, copy) && !c.replaces_only_judged && !copy.has_retention() &&
         copy.legal_hold() == v1::HOLD_UNSET &&
         !find_header(c.request(), "x-amz-checksum-algorithm") &&
         !find_setting(c.bucket, v1::BucketSetting::VERSIONS);
}

/// How rclone and s3fs set a file's time. False: the partition wants it written anew.
task<bool> copy_in_place(context& c, const copy_source& source, const v1::ObjectRecord& copy,
                         const v1::Precondition& wanted) {
  v1::Command command;
  auto& change = *command.mutable_change_object();
  change.set_bucket_id(c.bucket.id());
  change.set_key(c.where.key);
  *change.mutable_precondition() = wanted;
  if (copy.has_acl() || source.record().has_acl()) *change.mutable_acl() = copy.acl();
  *change.mutable_tags()->mutable_all() = copy.tags();
  *change.mutable_metadata()->mutable_content_headers() = copy.content_headers();
  *change.mutable_metadata()->mutable_user_metadata() = copy.user_metadata();
  const auto reply = co_await execute_on_object(c, c.where.key, std::move(command));
  if (reply.status() == v1::CommandReply::BUCKET_STATE) co_return false;
  expect_ok(reply.status());
  auto changed = source.record();
  changed.set_modified_ms(c.world.now_ms());
  *changed.mutable_tags() = copy.tags();
  co_await answer_copy(c, source, changed);
  co_return true;
}

task<void> make_copy(context& c, copy_source& source, v1::ObjectRecord copy, data_key key,
                     v1::Precondition wanted) {
  source.begin();  // The limit of the size also holds for a copy that shares its pages.
  copy = co_await store_copy(c, source, std::move(copy), std::move(key), std::move(wanted));
  co_await answer_copy(c, source, copy);
}

/// Who only sets a time must not bring back what another has just replaced. So the client's own
/// condition is judged here, of the source, and the partition's is that nothing has changed since.
task<void> copy_onto_itself(context& c, copy_source& source, v1::ObjectRecord copy, data_key key) {
  const auto& now = source.record();
  if (judge_read(c.request(), now.etag(), now.modified_ms()) != verdict::go_on)
    throw error("PreconditionFailed");
  v1::Precondition unchanged;
  unchanged.add_if_match(now.etag());
  unchanged.set_if_tick(now.tick());
  try {
    bool done = false;
    if (keeps_its_bytes(c, source, copy)) done = co_await copy_in_place(c, source, copy, unchanged);
    if (!done) co_await make_copy(c, source, std::move(copy), std::move(key), unchanged);
  } catch (const failure& why) {
    if (why.code == "PreconditionFailed") throw replaced_meanwhile();
    throw;
  }
}

}  // namespace

task<void> copy_object(context& c) {
  const bool new_metadata = replaces(c.request(), "x-amz-metadata-directive");
  const bool new_tags = replaces(c.request(), "x-amz-tagging-directive");
  auto wanted = write_precondition(c.request());
  v1::ObjectRecord copy;
  auto key = co_await describe_new(c, copy);
  copy_source source(c);
  co_await source.open();
  if (!new_tags) co_await take_tags(c, source, copy);
  if (!new_metadata) {
    copy_content_headers(source.record(), copy);
    *copy.mutable_user_metadata() = source.record().user_metadata();
  }
  // With a version it is how people restore that.
  if (source.where().bucket != c.where.bucket || source.where().key != c.where.key ||
      source.where().find("versionId")) {
    co_await make_copy(c, source, std::move(copy), std::move(key), std::move(wanted));
    co_return;
  }
  if (!new_metadata && !names_encryption(c.request()) &&
      !find_header(c.request(), "x-amz-storage-class") && !redirect_location(copy) &&
      !find_header(c.request(), "x-amz-checksum-algorithm"))
    throw error("InvalidRequest",
                "A copy of an object onto itself must change something: send "
                "x-amz-metadata-directive: REPLACE.");
  co_await copy_onto_itself(c, source, std::move(copy), std::move(key));
}

task<void> copy_part(context& c) {
  const auto number = part_number_of(c.where);
  const auto upload_id = read_upload_id(c.where);
  copy_source source(c);
  co_await source.open();
  auto part = co_await store_copied_part(c, source, upload_id, number);
  xml_writer xml;
  xml.open_root("CopyPartResult");
  xml.text("LastModified", iso_time(c.world.now_ms()));
  xml.text("ETag", "\"" + part.record.etag() + "\"");
  if (const auto& sum = part.record.checksum(); part.record.has_checksum())
    xml.text(checksum_element(sum.algorithm()), checksum_text(sum));
  xml.close();
  source.add_version(part.headers);
  auto document = xml.take();
  co_await answer_xml(c, std::move(document), std::move(part.headers));
}

}  // namespace dunlin::s3
