#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/copy_source.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/store.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/verbs.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

bool replaces(const http::request& request, const std::string& directive) {
  const auto value = find_list(request, directive).value_or("COPY");
  if (value != "COPY" && value != "REPLACE")
    throw error("InvalidArgument", directive + " must be COPY or REPLACE.");
  return value == "REPLACE";
}

task<void> answer_copied(context& c, std::string_view root, const std::string& etag,
                         std::int64_t modified_ms) {
  xml_writer xml;
  xml.open_root(root);
  xml.text("LastModified", iso_time(modified_ms));
  xml.text("ETag", "\"" + etag + "\"");
  xml.close();
  return answer_xml(c, xml.take());
}

}  // namespace

task<void> copy_object(context& c) {
  const bool new_metadata = replaces(c.request(), "x-amz-metadata-directive");
  replaces(c.request(), "x-amz-tagging-directive");  // either way there are no tags
  auto wanted = write_precondition(c.request());
  copy_source source(c);
  co_await source.open();
  const bool onto_itself =
      source.where().bucket == c.where.bucket && source.where().key == c.where.key;
  if (onto_itself && !new_metadata && !find_header(c.request(), "x-amz-storage-class"))
    throw error("InvalidRequest",
                "A copy of an object onto itself must change something: send "
                "x-amz-metadata-directive: REPLACE.");
  // Who only sets a time must not bring back the bytes that another has just replaced.
  const bool guarded = onto_itself && empty(wanted);
  if (guarded) wanted.add_if_match(source.record().etag());

  v1::ObjectRecord record;
  if (new_metadata) {
    read_metadata(c.request(), *record.mutable_content_headers(), *record.mutable_user_metadata());
  } else {
    *record.mutable_content_headers() = source.record().content_headers();
    *record.mutable_user_metadata() = source.record().user_metadata();
  }
  const auto reply = co_await store_object(c, std::move(record), std::move(wanted), source);
  if (guarded && reply.status() == v1::CommandReply::PRECONDITION_FAILED)
    throw error("ServiceUnavailable", "The object was replaced during its copy. Try again.");
  expect_ok(reply.status());
  const auto modified_ms = reply.has_object() ? reply.object().modified_ms() : c.world.now_ms();
  co_await answer_copied(c, "CopyObjectResult", source.etag(), modified_ms);
}

task<void> copy_part(context& c) {
  const auto number = part_number_of(c.where);
  const auto upload_id = read_upload_id(c.where);
  copy_source source(c);
  co_await source.open();
  co_await store_part(c, upload_id, number, source);
  co_await answer_copied(c, "CopyPartResult", source.etag(), c.world.now_ms());
}

}  // namespace dunlin::s3
