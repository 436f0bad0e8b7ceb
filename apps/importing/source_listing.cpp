#include "apps/importing/source_listing.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "apps/importing/report.hpp"
#include "runtime/policy/iso_time.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <pugixml.hpp>

namespace dunlin::importing {

namespace {

constexpr std::size_t object_key_bytes_max = 1024;

version version_in(const pugi::xml_node& node) {
  version made{node.child_value("VersionId")};
  if (made.id.empty()) made.id = "null";
  made.modified_ms = time_in(node.child_value("LastModified"));
  made.is_marker = std::string_view(node.name()) == "DeleteMarker";
  if (!s3::may_be_a_version(made.id))
    throw obstacle{fmt::format("the source lists the version id {:?}", made.id)};
  if (made.is_marker) return made;
  const auto size = s3::parse_number(node.child_value("Size"), UINT64_MAX);
  if (!size) throw obstacle{"the source lists a version without a size"};
  made.size = *size;
  made.etag = bare_etag(node.child_value("ETag"));
  return made;
}

std::optional<std::string> key_in(const pugi::xml_node& root, const char* text) try {
  const auto is_encoded = std::string_view(root.child_value("EncodingType")) == "url";
  return is_encoded ? s3::form_decoded(text) : std::string(text);
} catch (const s3::failure&) {
  return std::nullopt;
}

std::string next_versions_query(const pugi::xml_node& root, const version_page& page) {
  const auto* given = root.child_value("NextKeyMarker");
  auto key = key_in(root, given).value_or(given);
  std::string id = root.child_value("NextVersionIdMarker");
  // Ceph does not encode the marker. MinIO's marker has more text after the last key.
  if (page.keys.empty()) {
    key = std::min<std::string>(key, given);
  } else if (!key.starts_with(page.keys.back().key)) {
    key = page.keys.back().key;
    id = page.keys.back().all.back().id;
  }
  if (key.empty()) throw obstacle{"the source's listing does not say where it goes on"};
  return fmt::format(
      "encoding-type=url&key-marker={}&{}versions=", plain_text::percent_encoded(key),
      id.empty() ? "" : "version-id-marker=" + plain_text::percent_encoded(id) + "&");
}

/// A store that knows only the first version of ListObjects gives no token.
std::string next_objects_query(const pugi::xml_node& root, const version_page& page) {
  if (const std::string token = root.child_value("NextContinuationToken"); !token.empty())
    return fmt::format("continuation-token={}&{}", plain_text::percent_encoded(token),
                       first_query(listing_kind::objects));
  if (page.keys.empty()) throw obstacle{"the source's listing does not say where it goes on"};
  return "encoding-type=url&marker=" + plain_text::percent_encoded(page.keys.back().key);
}

}  // namespace

std::string bare_etag(std::string_view text) {
  std::string etag(text);
  std::erase(etag, '"');
  return etag;
}

std::int64_t time_in(std::string_view text) {
  const auto time = policy::parse_iso_time(text);
  if (!time) throw obstacle{fmt::format("the source gives the time {:?}", text)};
  return *time;
}

std::string first_query(listing_kind kind) {
  return kind == listing_kind::versions ? "encoding-type=url&versions="
                                        : "encoding-type=url&list-type=2";
}

version_page parse_page(listing_kind kind, const std::string& body) {
  const auto has_versions = kind == listing_kind::versions;
  pugi::xml_document document;
  const bool is_xml = document.load_buffer(body.data(), body.size(),
                                           pugi::parse_default | pugi::parse_ws_pcdata_single);
  const auto root = document.child(has_versions ? "ListVersionsResult" : "ListBucketResult");
  const std::string_view truncated = root.child_value("IsTruncated");
  if (!is_xml || (truncated != "true" && truncated != "false"))
    throw obstacle{"the source's listing is malformed"};
  version_page page;
  for (const auto& node : root.children()) {
    const std::string_view name = node.name();
    if (name != "Version" && name != "DeleteMarker" && name != "Contents") continue;
    auto key = key_in(root, node.child_value("Key")).value_or("");
    if (key.empty() || key.size() > object_key_bytes_max)
      throw obstacle{fmt::format("the source lists the key {:?}", node.child_value("Key"))};
    if (page.keys.empty() || page.keys.back().key != key) page.keys.push_back({std::move(key)});
    page.keys.back().all.push_back(version_in(node));
  }
  if (truncated == "true")
    page.next_query =
        has_versions ? next_versions_query(root, page) : next_objects_query(root, page);
  return page;
}

}  // namespace dunlin::importing
