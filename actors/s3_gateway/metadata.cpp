#include "actors/s3_gateway/metadata.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/times.hpp"

#include <algorithm>
#include <array>

namespace dunlin::s3 {

namespace {

constexpr std::string_view user_prefix = "x-amz-meta-";

constexpr std::string_view redirect_header = "x-amz-website-redirect-location";
constexpr std::size_t redirect_bytes_max = 2048;
constexpr auto content_names =
    std::to_array<std::string_view>({"Content-Type", "Cache-Control", "Content-Disposition",
                                     "Content-Encoding", "Content-Language", "Expires"});

/// The headers of a record together must leave room in its 64 KiB (decision 10).
constexpr std::size_t content_bytes_max = 8192;

const std::string* stored(const v1::ObjectRecord& record, std::string_view name) {
  for (const auto& header : record.content_headers())
    if (header.name() == name) return &header.value();
  return nullptr;
}

/// A decoded parameter that becomes a header must not bring lines of its own.
void check_override(const std::string& name, const std::string& value) {
  const bool clean = std::all_of(value.begin(), value.end(), [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte >= 0x20 && byte != 0x7f;
  });
  if (!clean) throw error("InvalidArgument", "The value of " + name + " has control characters.");
}

/// aws-chunked is how the body travelled, not what the object is.
std::optional<std::string> without_chunks(std::string_view codings) {
  std::optional<std::string> kept;
  for (std::size_t at = 0; at <= codings.size();) {
    const std::string one(codings.substr(at, codings.find(',', at) - at));
    at += one.size() + 1;
    if (lower(trimmed(one)) != "aws-chunked") kept = kept ? *kept + "," + one : one;
  }
  if (kept) kept = std::string(trimmed(*kept));
  return kept;
}

}  // namespace

void read_metadata(const http::request& request, stored_headers& content, stored_headers& user) {
  std::size_t content_bytes = 0;
  for (const auto name : content_names) {
    auto value = find_list(request, name);
    if (value && name == "Content-Encoding") value = without_chunks(*value);
    if (!value) continue;
    content_bytes += value->size();
    auto& header = *content.Add();
    header.set_name(std::string(name));
    header.set_value(*value);
  }
  if (const auto to = header_text(request, redirect_header); !to.empty()) {
    if (to.size() > redirect_bytes_max ||
        !(to.starts_with('/') || to.starts_with("http://") || to.starts_with("https://")))
      throw error("InvalidRedirectLocation");
    auto& header = *content.Add();
    header.set_name(std::string(redirect_header));
    header.set_value(std::string(to));
  }
  std::size_t user_bytes = 0;
  for (const auto& given : request.headers) {
    const auto name = lower(given.name);
    if (name.rfind(user_prefix, 0) != 0) continue;
    const auto short_name = name.substr(user_prefix.size());
    user_bytes += short_name.size() + given.value.size();
    // S3 joins repeated ones.
    const auto twin = std::find_if(user.begin(), user.end(), [&](const v1::Header& header) {
      return header.name() == short_name;
    });
    if (twin != user.end()) {
      twin->set_value(twin->value() + "," + given.value);
    } else {
      auto& header = *user.Add();
      header.set_name(short_name);
      header.set_value(given.value);
    }
  }
  if (user_bytes > user_metadata_bytes_max || content_bytes > content_bytes_max)
    throw error("MetadataTooLarge");
}

std::vector<http::header> object_headers(const v1::ObjectRecord& record, const target& where) {
  std::vector<http::header> out;
  for (const auto name : content_names) {
    const auto override_name = "response-" + lower(name);
    const auto* value = where.find(override_name);
    if (value)
      check_override(override_name, *value);
    else
      value = stored(record, name);
    if (value)
      out.push_back({std::string(name), *value});
    else if (name == "Content-Type")
      out.push_back({std::string(name), "binary/octet-stream"});
  }
  out.push_back({"ETag", "\"" + record.etag() + "\""});
  out.push_back({"Last-Modified", http_time(record.modified_ms())});
  out.push_back({"Accept-Ranges", "bytes"});
  if (const auto* to = redirect_location(record))
    out.push_back({std::string(redirect_header), *to});
  for (const auto& header : record.user_metadata())
    out.push_back({std::string(user_prefix) + header.name(), header.value()});
  return out;
}

std::vector<http::header> unchanged_headers(std::vector<http::header> all) {
  std::erase_if(all, [](const http::header& header) {
    return header.name != "ETag" && header.name != "Last-Modified" &&
           header.name != "Cache-Control" && header.name != "Expires";
  });
  return all;
}

const std::string* redirect_location(const v1::ObjectRecord& record) {
  return stored(record, redirect_header);
}

void copy_content_headers(const v1::ObjectRecord& source, v1::ObjectRecord& copy) {
  stored_headers all;
  for (const auto& header : source.content_headers())
    if (header.name() != redirect_header) *all.Add() = header;
  for (const auto& header : copy.content_headers())
    if (header.name() == redirect_header) *all.Add() = header;
  *copy.mutable_content_headers() = std::move(all);
}

}  // namespace dunlin::s3
