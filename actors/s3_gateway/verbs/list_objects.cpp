#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/checksum.hpp"
#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/foreign_versions.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/version_id.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

/// They differ in how they say where to go on.
enum class listing : std::uint8_t { v1, v2, versions };

struct wish {
  listing kind = listing::v1;
  std::optional<v1::VersionId> after_version;
  bool url = false;
  bool owners = true;
  std::string prefix, delimiter, after;
  std::uint32_t items_max = list_items_max;
};

wish read_wish(const target& where) {
  wish out;
  if (const auto* type = where.find("list-type")) {
    if (*type != "2") throw error("InvalidArgument", "Invalid List Type specified in Request");
    out.kind = listing::v2;
  }
  out.url = url_encoded(where);
  out.prefix = position_of(where, "prefix");
  out.delimiter = position_of(where, "delimiter");
  out.items_max = items_max_of(where, "max-keys");
  if (where.find("versions")) {
    out.kind = listing::versions;
    out.after = position_of(where, "key-marker");
    if (!where.value("version-id-marker").empty() && out.after.empty())
      throw error("InvalidArgument", "A version-id-marker needs a key-marker.");
    return out;
  }
  if (out.kind == listing::v1) {
    out.after = position_of(where, "marker");
    return out;
  }
  out.owners = where.value("fetch-owner") == "true";
  const auto* token = where.find("continuation-token");
  out.after = token && !token->empty() ? read_token(*token) : position_of(where, "start-after");
  return out;
}

void write_object(xml_writer& xml, const context& c, const v1::ListedObject& object,
                  const std::string& owner, const wish& w) {
  const bool versions = w.kind == listing::versions;
  xml.open(object.delete_marker() ? "DeleteMarker" : versions ? "Version" : "Contents");
  xml.text("Key", shown(object.key(), w.url));
  if (versions) {
    xml.text("VersionId", shown_version(c, object));
    xml.boolean("IsLatest", !object.noncurrent());
  }
  // Tools remember the time that the other store has listed.
  const auto time = object.foreign_version().empty() ? iso_time : exact_iso_time;
  xml.text("LastModified", time(object.modified_ms()));
  if (!object.delete_marker()) {
    xml.text("ETag", "\"" + object.etag() + "\"");
    write_checksum_kind(xml, object.checksum());
    xml.number("Size", object.size());
    xml.text("StorageClass", object.storage_class().empty() ? "STANDARD" : object.storage_class());
  }
  if (w.owners) write_owner(xml, "Owner", owner);
  xml.close();
}

void write_position(xml_writer& xml, const wish& w, const context& c, const v1::QueryReply& reply) {
  const auto& where = c.where;
  if (w.kind == listing::versions) {
    xml.text("KeyMarker", shown(w.after, w.url));
    xml.text("VersionIdMarker", where.value("version-id-marker"));
    if (!reply.truncated()) return;
    xml.text("NextKeyMarker", shown(reply.next_after(), w.url));
    // Behind a common prefix there is no version to go on from.
    if (!reply.objects().empty() && reply.objects().rbegin()->key() == reply.next_after())
      xml.text("NextVersionIdMarker", shown_version(c, *reply.objects().rbegin()));
    return;
  }
  if (w.kind == listing::v1) {
    xml.text("Marker", shown(w.after, w.url));
    // Without a delimiter S3 leaves it to the client to take the last key.
    if (reply.truncated() && !w.delimiter.empty())
      xml.text("NextMarker", shown(reply.next_after(), w.url));
    return;
  }
  xml.number("KeyCount",
             static_cast<std::uint64_t>(reply.objects_size() + reply.common_prefixes_size()));
  if (const auto* token = where.find("continuation-token")) xml.text("ContinuationToken", *token);
  if (const auto* start = where.find("start-after")) xml.text("StartAfter", shown(*start, w.url));
  if (reply.truncated()) xml.text("NextContinuationToken", make_token(reply.next_after()));
}

std::string document_of(const context& c, const wish& w, const v1::QueryReply& reply) {
  xml_writer xml;
  xml.open_root(w.kind == listing::versions ? "ListVersionsResult" : "ListBucketResult");
  xml.text("Name", c.where.bucket);
  xml.text("Prefix", shown(w.prefix, w.url));
  if (!w.delimiter.empty()) xml.text("Delimiter", shown(w.delimiter, w.url));
  xml.number("MaxKeys", w.items_max);
  if (w.url) xml.text("EncodingType", "url");
  xml.boolean("IsTruncated", reply.truncated());
  write_position(xml, w, c, reply);
  const bool has_acls = acls_of(c.bucket).has_value();
  for (const auto& object : reply.objects())
    write_object(xml, c, object,
                 has_acls && !object.acl_owner().empty() ? object.acl_owner() : c.bucket.owner(),
                 w);
  write_prefixes(xml, reply.common_prefixes(), w.url);
  xml.close();
  return xml.take();
}

/// Clients of version 1 go on behind the last key that they got, so a page must not be empty
/// because the partition has met nothing but deleted keys for a while.
task<v1::QueryReply> full_page(context& c, const wish& w) {
  v1::PartitionQuery query;
  auto& body = *query.mutable_list_objects();
  body.set_bucket_id(c.bucket.id());
  body.set_prefix(w.prefix);
  body.set_delimiter(w.delimiter);
  body.set_after(w.after);
  body.set_items_max(w.items_max);
  body.set_versions(w.kind == listing::versions);
  if (w.after_version) *body.mutable_after_version() = *w.after_version;
  v1::QueryReply page;
  do {
    auto asking = holds_files(c) ? list_files(c, body) : ask(c, to_bucket(c.bucket.id()), query);
    auto part = co_await asking;
    expect_ok(part.status());
    const auto listed =
        static_cast<std::uint32_t>(part.objects_size() + part.common_prefixes_size());
    if (listed > 0) body.set_after(part.next_after());
    body.set_items_max(body.items_max() - listed);
    body.set_resume_after(part.resume_after());
    page.set_truncated(part.truncated());
    page.mutable_common_prefixes()->MergeFrom(part.common_prefixes());
    for (auto& one : *part.mutable_objects())
      *page.add_objects() = std::move(one);
  } while (!body.resume_after().empty());
  page.set_next_after(body.after());
  co_return page;
}

}  // namespace

task<void> list_objects(context& c) {
  auto w = read_wish(c.where);
  if (const std::string marker(c.where.value("version-id-marker"));
      w.kind == listing::versions && !marker.empty()) {
    w.after_version = co_await resolve_version(c, w.after, marker);
    if (!w.after_version) w.after_version = version_named(c.where, "version-id-marker");
  }
  v1::QueryReply reply;
  // S3 answers max-keys=0 with an empty, complete list.
  if (w.items_max > 0) reply = co_await full_page(c, w);
  auto document = document_of(c, w, reply);
  co_await answer_xml(c, std::move(document));
}

}  // namespace dunlin::s3
