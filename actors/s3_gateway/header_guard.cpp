#include "actors/s3_gateway/header_guard.hpp"

#include "actors/s3_gateway/checksum.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace dunlin::s3 {

namespace {

/// x-amz-* headers that change nothing, or nothing in the values given.
bool harmless(const std::string& name, std::string_view value) {
  static const names always = {"x-amz-date",          "x-amz-content-sha256",
                               "x-amz-user-agent",    "x-amz-checksum-mode",
                               "x-amz-request-payer", "x-amz-expected-bucket-owner",
                               "x-amz-security-token"};
  if (contains(always, name) || name.rfind("x-amz-meta-", 0) == 0) return true;
  if (name == "x-amz-acl") return value == "private" || value == "bucket-owner-full-control";
  // s3fs leaves it on plain writes, whose metadata are the request's anyway.
  if (name == "x-amz-metadata-directive") return value == "REPLACE";
  // No object has annotations.
  if (name == "x-amz-object-annotation-directive") return value == "COPY" || value == "EXCLUDE";
  if (name == "x-amz-tagging") return value.empty();
  if (name == "x-amz-bypass-governance-retention") return true;  // verbs that it concerns read it
  if (name == "x-amz-server-side-encryption-bucket-key-enabled") return lower(value) == "false";
  if (name == "x-amz-storage-class") return value == "STANDARD";
  if (name == "x-amz-object-ownership") return value == "BucketOwnerEnforced";
  if (name == "x-amz-bucket-object-lock-enabled") return lower(value) == "false";
  return false;
}

/// Of the body at hand, or of the object that a list of parts makes.
bool checksum_is_kept(const operation& what, const std::string& name, std::string_view value) {
  if (what.body == body_kind::none) return false;
  if (name == "x-amz-trailer") return what.body != body_kind::part_list;
  if (name == "x-amz-sdk-checksum-algorithm") return checksum_named(value).has_value();
  constexpr std::string_view prefix = "x-amz-checksum-";
  return name.rfind(prefix, 0) == 0 && checksum_named(name.substr(prefix.size()));
}

/// S3 answers so where the bucket's owner owns everything, as here.
void expect_no_acl(const operation& what, const std::string& name) {
  if (what.reads() || (name != "x-amz-acl" && !name.starts_with("x-amz-grant-"))) return;
  throw error(what.on_a_bucket() ? "AccessControlListNotSupported"
                                 : "InvalidBucketAclWithObjectOwnership");
}

/// Of the algorithms of checksums, the known ones.
bool is_its_own(const operation& what, const std::string& name, std::string_view value) {
  return contains(what.headers, name) &&
         (name != "x-amz-checksum-algorithm" || checksum_named(value));
}

/// Conditions and ranges that a write does not look at would be promises not kept.
bool condition_is_kept(const operation& what, const std::string& name) {
  static const names conditions = {"if-match", "if-none-match", "if-modified-since",
                                   "if-unmodified-since"};
  if (name == "content-range") return what.body != body_kind::data;
  return what.reads() || !contains(conditions, name);
}

/// Of these there is one, or nobody knows which is meant. Lists and metadata may come in several
/// lines; other headers are not looked at.
bool stands_alone(std::string_view name) {
  static const names all = {"content-disposition", "content-md5",         "content-type", "expires",
                            "if-modified-since",   "if-unmodified-since", "if-range",     "range"};
  return contains(all, name) || (name.starts_with("x-amz-") && !name.starts_with("x-amz-meta-"));
}

void expect_once(std::vector<std::string>& seen, const std::string& name) {
  if (!stands_alone(name)) return;
  if (std::find(seen.begin(), seen.end(), name) != seen.end())
    throw error("InvalidArgument", "The header " + name + " is given twice.");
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
    const bool amz = name.rfind("x-amz-", 0) == 0;
    if (is_its_own(what, name, value)) continue;
    if (name == "x-amz-decoded-content-length" && what.body != body_kind::none) continue;
    if (amz && !harmless(name, value) && !checksum_is_kept(what, name, value)) {
      expect_no_acl(what, name);
      throw not_implemented("header", header.name);
    }
    if (!condition_is_kept(what, name)) throw not_implemented("header", header.name);
  }
}

}  // namespace dunlin::s3
