#include "apps/importing/source.hpp"

#include "actors/s3_gateway/checksum.hpp"
#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "apps/importing/report.hpp"
#include "messages/classes/policy.hpp"
#include "messages/piece.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <pugixml.hpp>

namespace dunlin::importing {

namespace {

using plain_text::percent_encoded;
using s3_client::web_answer;

s3_client::client_options options_for(const source_store& store, const std::string& bucket) {
  return {.url = {store.url, store.url + "/" + percent_encoded(bucket), ""},
          .keys = store.keys,
          .session_token = store.session_token,
          .attempts = 8,
          .first_attempts = 3,
          .answer_bytes_max = 2 * piece_bytes_max};
}

struct no_answer : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Throws s3_client::failure only for a refusal.
web_answer read_now(s3_client::client& from, s3_client::client::reading wish) {
  try {
    auto reading = from.read(std::move(wish));
    reading.start();
    return reading.take();
  } catch (const s3_client::failure& met) {
    if (met.status == 0) throw no_answer{"the source does not answer: " + met.why};
    throw;
  }
}

obstacle refusal_of(const s3_client::failure& met) {
  return obstacle{fmt::format("the source answers {:?}", met.why)};
}

bool is_unknown_request(const s3_client::failure& met) {
  return (met.status == 404 && met.code != "NoSuchBucket") || met.status == 405 ||
         met.status == 501;
}

/// The gateway's readers of headers take a request.
http::request headers_of(const web_answer& answer) {
  http::request made;
  for (const auto& [name, value] : answer.headers)
    made.headers.push_back({name, value});
  return made;
}

void read_lock(const http::request& head, v1::ObjectRecord& into) {
  if (const auto hold = s3::header_text(head, "x-amz-object-lock-legal-hold"); !hold.empty())
    into.set_legal_hold(hold == "ON" ? v1::HOLD_ON : v1::HOLD_OFF);
  const std::string mode(s3::header_text(head, "x-amz-object-lock-mode"));
  if (mode.empty()) return;
  auto known = v1::Retention::NONE;
  if (!v1::Retention::Mode_Parse(mode, &known))
    throw obstacle{fmt::format("its retention has the mode {:?}", mode)};
  into.mutable_retention()->set_mode(known);
  into.mutable_retention()->set_until_ms(
      time_in(s3::header_text(head, "x-amz-object-lock-retain-until-date")));
}

/// A checksum of checksums is dropped, because it would need those of all parts.
void read_whole_checksum(const http::request& head, v1::ObjectRecord& into) {
  if (s3::header_text(head, "x-amz-checksum-type") == "COMPOSITE") return;
  for (const auto kind : s3::checksum_kinds())
    if (const auto text = s3::header_text(head, s3::checksum_header(kind));
        !text.empty() && text.find('-') == text.npos)
      *into.mutable_checksum() = s3::read_checksum(kind, text);
}

v1::ObjectRecord record_in(const http::request& head, const version& which) {
  v1::ObjectRecord made;
  made.set_size(which.size);
  made.set_etag(which.etag);
  try {
    s3::read_metadata(head, *made.mutable_content_headers(), *made.mutable_user_metadata());
    read_whole_checksum(head, made);
  } catch (const s3::failure& why) {
    throw obstacle{fmt::format("its metadata cannot be stored: {}", why.message)};
  }
  read_lock(head, made);
  if (const auto tier = s3::header_text(head, "x-amz-storage-class"); classes::is_kept_tier(tier))
    made.set_storage_class(std::string(tier));
  if (const auto* method = s3::find_header(head, "x-amz-server-side-encryption")) {
    made.mutable_encryption();
    if (*method != "AES256") made.mutable_encryption()->mutable_kms();
  }
  return made;
}

}  // namespace

std::optional<std::vector<std::string>> source_store::list_buckets() const {
  s3_client::client root(channel, options_for(*this, ""));
  web_answer answer;
  try {
    answer = read_now(root, {});
  } catch (const s3_client::failure& met) {
    if (met.code == "AccessDenied") return std::nullopt;
    throw std::runtime_error{refusal_of(met).what()};
  }
  pugi::xml_document said;
  if (!said.load_buffer(answer.body.data(), answer.body.size()) ||
      said.child("ListAllMyBucketsResult").empty())
    throw std::runtime_error{url + " does not answer like an S3 store; is it a console's address?"};
  std::vector<std::string> names;
  for (const auto& one : said.select_nodes("/*/Buckets/Bucket/Name"))
    names.emplace_back(one.node().child_value());
  return names;
}

source_bucket::source_bucket(const source_store& store, std::string name)
    : name_{std::move(name)}, client_{store.channel, options_for(store, name_)} {
  try {
    const auto answer =
        read_now(client_, {.query = "versioning=", .headers = {"origin: https://any.invalid"}});
    const auto head = headers_of(answer);
    is_minio_ = s3::header_text(head, "server").starts_with("MinIO");
    allows_all_origins_ = s3::find_header(head, "access-control-allow-origin") != nullptr;
    pugi::xml_document said;
    said.load_buffer(answer.body.data(), answer.body.size());
    versioning_ = said.document_element().child_value("Status");
  } catch (const s3_client::failure& met) {
    if (met.status != 501) throw refusal_of(met);
  }
  is_minio_ = is_minio_ || has_minios_acl();
}

/// A proxy may replace the header Server. MinIO has no ACLs, and shows one of a form of its own.
bool source_bucket::has_minios_acl() try {
  const auto answer = read_now(client_, {.query = "acl="});
  return answer.body.contains("<Type>CanonicalUser</Type>");
} catch (const s3_client::failure& met) {
  // MinIO asks for the right to read the policy, so a refusal hides no policy.
  if (met.is_transient) throw refusal_of(met);
  return false;
}

std::optional<std::string> source_bucket::setting(const std::string& subresource) {
  try {
    auto answer = read_now(client_, {.query = subresource + "="});
    // A store that does not know the subresource lists the bucket.
    if (answer.body.find("<ListBucketResult") != std::string::npos) return std::nullopt;
    return std::move(answer.body);
  } catch (const s3_client::failure& met) {
    if (is_unknown_request(met)) return std::nullopt;
    throw refusal_of(met);
  }
}

std::optional<version_page> source_bucket::list(listing_kind kind, const std::string& query) {
  const auto is_first = query.empty();
  web_answer answer;
  try {
    answer = read_now(client_, {.query = is_first ? first_query(kind) : query});
  } catch (const s3_client::failure& met) {
    if (is_first && is_unknown_request(met)) return std::nullopt;
    throw refusal_of(met);
  }
  // A store that does not know the subresource lists the objects.
  if (is_first && kind == listing_kind::versions && answer.body.contains("<ListBucketResult"))
    return std::nullopt;
  auto page = parse_page(kind, answer.body);
  if (!is_first && page.next_query == query)
    throw obstacle{"the source's listing makes no progress"};
  return page;
}

source_bucket::reading source_bucket::about(const std::string& key, const version& which,
                                            const std::string& query) const {
  reading made{key, query};
  if (!which.is_null() || (!versioning_.empty() && lists_versions))
    made.query += (query.empty() ? "versionId=" : "&versionId=") + percent_encoded(which.id);
  return made;
}

web_answer source_bucket::send_about_version(reading wish) {
  const auto is_head = wish.is_head;
  try {
    return read_now(client_, std::move(wish));
  } catch (const no_answer& why) {
    setting("versioning");  // throws unless only this version is affected
    throw obstacle{why.what()};
  } catch (const s3_client::failure& met) {
    if (met.status == 404 || met.status == 405 || met.status == 412 || met.status == 416)
      throw vanished{};
    if (met.status == 400 && (is_head || met.code == "InvalidRequest"))
      throw obstacle{fmt::format("{}; it is probably encrypted with a client's key (SSE-C)",
                                 refusal_of(met).what())};
    throw refusal_of(met);
  }
}

v1::ObjectRecord source_bucket::describe(const std::string& key, const version& which,
                                         std::string* bytes) {
  auto wish = about(key, which);
  wish.is_head = bytes == nullptr;
  wish.headers = {"x-amz-checksum-mode: ENABLED"};
  // It may have been replaced by a larger one.
  if (bytes && which.is_null()) wish.headers.push_back("if-match: \"" + which.etag + "\"");
  auto answer = send_about_version(std::move(wish));
  if (bare_etag(answer.etag) != which.etag) throw vanished{};
  if (bytes && answer.body.size() != which.size)
    throw obstacle{
        fmt::format("the source sends {} of its {} bytes", answer.body.size(), which.size)};
  if (bytes) *bytes = std::move(answer.body);
  const auto head = headers_of(answer);
  auto made = record_in(head, which);
  // Only MinIO is known to count the tags in the answer to a HEAD.
  const auto count = s3::header_text(head, "x-amz-tagging-count");
  if ((count.empty() && (bytes || is_minio_)) || count == "0") return made;
  std::string tags;
  try {
    tags = read_now(client_, about(key, which, "tagging=")).body;
  } catch (const s3_client::failure& met) {
    if (met.status == 404) throw vanished{};
    if (met.status != 501) throw refusal_of(met);
  }
  pugi::xml_document said;
  said.load_buffer(tags.data(), tags.size(), pugi::parse_default | pugi::parse_ws_pcdata_single);
  for (const auto& one : said.select_nodes("/Tagging/TagSet/Tag")) {
    auto& tag = *made.add_tags();
    tag.set_name(one.node().child_value("Key"));
    tag.set_value(one.node().child_value("Value"));
  }
  return made;
}

std::string source_bucket::read(const std::string& key, const version& which, std::uint64_t offset,
                                std::uint64_t length) {
  auto wish = about(key, which);
  wish.range = fmt::format("{}-{}", offset, offset + length - 1);
  auto answer = send_about_version(std::move(wish));
  if (bare_etag(answer.etag) != which.etag) throw vanished{};
  if (answer.body.size() != length)
    throw obstacle{
        fmt::format("the source sends {} bytes instead of {}", answer.body.size(), length)};
  return std::move(answer.body);
}

std::optional<std::uint64_t> source_bucket::part_size(const std::string& key, const version& which,
                                                      std::uint32_t number) {
  auto wish = about(key, which, fmt::format("partNumber={}", number));
  wish.is_head = true;
  try {
    const auto answer = read_now(client_, std::move(wish));
    if (bare_etag(answer.etag) != which.etag) throw vanished{};
    const auto head = headers_of(answer);
    if (!s3::find_header(head, "x-amz-mp-parts-count")) return std::nullopt;
    return s3::parse_number(s3::header_text(head, "content-length"), which.size);
  } catch (const s3_client::failure& met) {
    if (met.status == 404) throw vanished{};
    if (met.is_transient) throw refusal_of(met);
    return std::nullopt;
  }
}

bool source_bucket::has(const std::string& key, const version& which) {
  auto wish = about(key, which);
  wish.is_head = true;
  try {
    read_now(client_, std::move(wish));
  } catch (const s3_client::failure& met) {
    // A delete marker gives 405, and a version under a client's key 400.
    if (met.status != 400 && met.status != 404 && met.status != 405) throw refusal_of(met);
    return met.status != 404;
  }
  return true;
}

void source_bucket::expect_rights(const std::string& key, const version& which, bool has_locks) {
  for (const std::string detail : {"tagging", "retention", "legal-hold"}) {
    try {
      read_now(client_, about(key, which, detail + "="));
    } catch (const s3_client::failure& met) {
      if (met.status == 403)
        throw obstacle{fmt::format("the source's keys may not read the {} of objects", detail)};
    }
    if (!has_locks) return;
  }
}

}  // namespace dunlin::importing
