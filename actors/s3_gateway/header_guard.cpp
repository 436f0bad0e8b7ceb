#include "actors/s3_gateway/header_guard.hpp"

#include "actors/s3_gateway/checksum.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace dunlin::s3 {

namespace {

bool begins_with_any(std::string_view name, const names& prefixes) {
  return std::ranges::any_of(prefixes, [&](std::string_view one) { return name.starts_with(one); });
}

/// Whether the header decides what a new object holds, or how it is protected.
bool shapes_an_object(std::string_view name, std::string_view value) {
  static const names families = {"x-amz-server-side-encryption",
                                 "x-amz-object-lock-",
                                 "x-amz-copy-source",
                                 "x-amz-grant-",
                                 "x-amz-rename-source",
                                 "x-amz-write-offset-bytes"};
  if (name == "x-amz-server-side-encryption-bucket-key-enabled")
    return false;  // it only saves calls to KMS
  if (name == "x-amz-acl") return value != "private" && value != "bucket-owner-full-control";
  return name == "x-amz-tagging" || begins_with_any(name, families);
}

bool is_condition(std::string_view name) {
  static const names families = {"if-match",          "if-none-match",
                                 "if-modified-since", "if-unmodified-since",
                                 "x-amz-if-",         "x-amz-object-if-"};
  return begins_with_any(name, families);
}

/// Judges a header that the operation's row does not list.
bool can_ignore(const operation& what, std::string_view name, std::string_view value) {
  if (what.reads() || (value.empty() && !is_condition(name))) return true;
  if (name == "content-range") return what.body != body_kind::data;
  if (name == "x-amz-trailer") return what.body != body_kind::part_list;
  if (name == "x-amz-bucket-namespace") return value == "global";
  return !is_condition(name) && !(what.describes_object() && shapes_an_object(name, value));
}

/// The client would believe that its bytes were verified.
bool asks_for_unknown_checksum(const operation& what, std::string_view name,
                               std::string_view value) {
  constexpr std::string_view prefix = "x-amz-checksum-";
  if (what.body == body_kind::none && !contains(what.headers, name)) return false;
  if (name == "x-amz-checksum-algorithm" || name == "x-amz-sdk-checksum-algorithm")
    return !checksum_named(value);
  return name.starts_with(prefix) && name != "x-amz-checksum-mode" &&
         name != "x-amz-checksum-type" && !checksum_named(name.substr(prefix.size()));
}

/// Each of them is stored as STANDARD, unless the bucket's policy maps it.
bool is_storage_class(std::string_view value) {
  static const names all = {"STANDARD",   "REDUCED_REDUNDANCY",  "STANDARD_IA",
                            "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR",
                            "GLACIER",    "DEEP_ARCHIVE"};
  return value.empty() || contains(all, value);
}

failure naming_header(failure refused, const std::string& name) {
  refused.details.emplace_back("Header", name);
  return refused;
}

/// Of these there is one, or nobody knows which is meant. Lists and metadata may come in several
/// lines; other headers are not looked at.
bool stands_alone(std::string_view name) {
  static const names all = {"content-disposition", "content-md5",         "content-type", "expires",
                            "if-modified-since",   "if-unmodified-since", "if-range",     "range"};
  static const names lists = {"x-amz-meta-", "x-amz-object-attributes",
                              "x-amz-optional-object-attributes", "x-amz-cf-id"};
  return contains(all, name) || (name.starts_with("x-amz-") && !begins_with_any(name, lists));
}

void expect_once(std::vector<std::string>& seen, const std::string& name) {
  if (!stands_alone(name)) return;
  if (std::find(seen.begin(), seen.end(), name) != seen.end())
    throw naming_header(error("InvalidArgument", "The header " + name + " is given twice."), name);
  seen.push_back(name);
}

}  // namespace

failure not_implemented(std::string_view kind, const std::string& name) {
  auto refused = error("NotImplemented",
                       "A " + std::string(kind) +
                           " you provided implies functionality that is not implemented: " + name);
  refused.details.emplace_back(kind == "header" ? "Header" : "Parameter", name);
  return refused;
}

void check_headers(const operation& what, const http::request& request) {
  std::vector<std::string> seen;
  for (const auto& header : request.headers) {
    const auto name = lower(header.name);
    expect_once(seen, name);
    const auto value = trimmed(header.value);
    if (asks_for_unknown_checksum(what, name, value))
      throw naming_header(error("InvalidRequest", name + " names an unknown checksum algorithm."),
                          name);
    if (name == "x-amz-storage-class" && what.describes_object() && !is_storage_class(value))
      throw naming_header(error("InvalidStorageClass"), name);
    if (!contains(what.headers, name) && !can_ignore(what, name, value))
      throw not_implemented("header", header.name);
  }
}

}  // namespace dunlin::s3
