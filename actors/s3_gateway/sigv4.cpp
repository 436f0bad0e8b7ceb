#include "actors/s3_gateway/sigv4.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/xml.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/sha1.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>

namespace dunlin::s3 {

namespace {

constexpr std::string_view algorithm = "AWS4-HMAC-SHA256";
constexpr std::uint64_t url_seconds_max = 604'800;

std::vector<std::string> split(std::string_view text, char at) {
  std::vector<std::string> out;
  for (;;) {
    const auto end = text.find(at);
    out.emplace_back(text.substr(0, end));
    if (end == std::string_view::npos) return out;
    text.remove_prefix(end + 1);
  }
}

bool is_lower_hex64(std::string_view text) {
  return text.size() == 64 && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
         });
}

failure malformed(std::string message) {
  return error("AuthorizationHeaderMalformed",
               "The authorization header is malformed; " + std::move(message));
}

/// "name=value, name=value": the value of `name`, which must be there once.
std::string field(const std::vector<std::string>& fields, std::string_view name) {
  std::optional<std::string> found;
  for (const auto& each : fields) {
    const auto text = trimmed(each);
    if (text.size() <= name.size() || text.substr(0, name.size()) != name ||
        text[name.size()] != '=')
      continue;
    if (found) throw malformed("it repeats " + std::string(name) + ".");
    found = std::string(text.substr(name.size() + 1));
  }
  if (!found || found->empty()) throw malformed("it lacks " + std::string(name) + ".");
  return *found;
}

/// What a request must be signed for: a service of the cluster's region, or of a second one.
struct signed_for {
  std::string_view service;
  signed_regions regions;
  std::string_view second_region;
};

void read_scope(claim& out, const std::string& credential, const signed_for& expected,
                failure (*refused)(std::string)) {
  const auto parts = split(credential, '/');
  if (parts.size() != 5 || parts[0].empty())
    throw refused(
        "the Credential is mal-formed; expecting "
        "\"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".");
  if (parts[1].size() != 8 || !parse_amz_time(parts[1] + "T000000Z"))
    throw refused("incorrect date format \"" + parts[1] + "\".");
  if (parts[3] != expected.service)
    throw refused("incorrect service \"" + parts[3] + "\". This endpoint belongs to \"" +
                  std::string(expected.service) + "\".");
  if (parts[4] != "aws4_request")
    throw refused("incorrect terminal \"" + parts[4] + "\". This endpoint uses \"aws4_request\".");
  // The clients of a lost region go on signing for it.
  const auto* listed =
      expected.regions.others ? find_region(*expected.regions.others, parts[2]) : nullptr;
  const auto is_revoked = listed != nullptr && listed->state() == v1::Region::REVOKED;
  if (!expected.regions.is_alone() && !expected.regions.has(parts[2]) && !is_revoked &&
      parts[2] != expected.second_region) {
    auto wrong = refused("the region '" + parts[2] + "' is wrong; expecting '" +
                         std::string(expected.regions.own) + "'");
    wrong.details.emplace_back("Region", std::string(expected.regions.own));
    throw wrong;
  }
  out.access_key = parts[0];
  out.date = parts[1];
  out.region = parts[2];
  out.service = parts[3];
}

void read_time(claim& out, const http::request& request, std::int64_t now_ms) {
  std::optional<std::int64_t> time;
  if (const auto* amz = find_header(request, "x-amz-date"))
    time = parse_amz_time(trimmed(*amz));
  else if (const auto* date = find_header(request, "date"))
    time = parse_http_time(trimmed(*date));
  if (time) out.time = amz_time(*time);
  if (time && out.time.substr(0, 8) != out.date)
    throw malformed("the date of the Credential does not match that of the request.");
  expect_timely(time, now_ms);
}

/// Each would be hashed as often as it is named: megabytes for a head of some kilobytes.
bool repeats_a_name(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  return std::adjacent_find(names.begin(), names.end()) != names.end();
}

void check_signed_headers(const claim& claimed, const http::request& request) {
  const auto is_signed = [&](const std::string& name) {
    return std::find(claimed.signed_headers.begin(), claimed.signed_headers.end(), name) !=
           claimed.signed_headers.end();
  };
  std::string missing;
  if (!is_signed("host")) missing = "host";
  for (const auto& header : request.headers) {
    const auto name = lower(header.name);
    // CloudFront adds its id after the client has signed. The payload's hash is signed anyway.
    if (name == "x-amz-cf-id" || name == "x-amz-content-sha256") continue;
    if (name.rfind("x-amz-", 0) == 0 && !is_signed(name))
      missing += missing.empty() ? name : ", " + name;
  }
  if (missing.empty()) return;
  auto denied =
      error("AccessDenied", "There were headers present in the request which were not signed");
  denied.details.emplace_back("HeadersNotSigned", missing);
  throw denied;
}

void read_payload_hash(claim& out, const http::request& request) {
  const auto* hash = find_header(request, "x-amz-content-sha256");
  if (!hash)
    throw error("InvalidRequest", "Missing required header for this request: x-amz-content-sha256");
  out.payload_hash = std::string(trimmed(*hash));
  for (const auto kind : {signed_chunks, signed_chunks_and_trailer, unsigned_chunks})
    if (out.payload_hash == kind) return;
  // aws-chunked bodies carry signatures of their own inside; taken as plain bytes they would be
  // stored with the frames in them.
  if (out.in_chunks())
    throw error("NotImplemented", "Streamed signatures (x-amz-content-sha256: " + out.payload_hash +
                                      ") are not implemented");
  if (out.payload_hash != unsigned_payload && !is_lower_hex64(out.payload_hash))
    throw error("InvalidArgument",
                "x-amz-content-sha256 must be UNSIGNED-PAYLOAD or a valid sha256 value.");
}

/// All values of the header, joined by ',', runs of blanks collapsed.
std::string canonical_value(const http::request& request, const std::string& name) {
  std::string out;
  bool first = true;
  for (const auto& header : request.headers) {
    if (lower(header.name) != name) continue;
    if (!first) out += ',';
    first = false;
    bool blank = false;
    for (const char c : trimmed(header.value)) {
      const bool is_blank = c == ' ' || c == '\t';
      if (is_blank && blank) continue;
      blank = is_blank;
      out += is_blank ? ' ' : c;
    }
  }
  return out;
}

std::string canonical_query(const target& where) {
  std::vector<std::pair<std::string, std::string>> encoded;
  for (const auto& [name, value] : where.parameters)
    if (name != "X-Amz-Signature")
      encoded.emplace_back(percent_encode(name, false), percent_encode(value, false));
  std::sort(encoded.begin(), encoded.end());
  std::string out;
  for (const auto& [name, value] : encoded) {
    if (!out.empty()) out += '&';
    ((out += name) += '=') += value;
  }
  return out;
}

std::string canonical_request(const http::request& request, const target& where,
                              const claim& claimed) {
  std::string out = request.method + "\n" + percent_encode(where.path, true) + "\n" +
                    canonical_query(where) + "\n";
  std::string names;
  for (const auto& name : claimed.signed_headers) {
    ((((out += name) += ':') += canonical_value(request, name)) += '\n');
    if (!names.empty()) names += ';';
    names += name;
  }
  return out + "\n" + names + "\n" + claimed.payload_hash;
}

std::string scope_of(const claim& claimed) {
  return claimed.date + "/" + claimed.region + "/" + claimed.service + "/aws4_request";
}

std::string string_to_sign(const claim& claimed, const std::string& canonical) {
  return std::string(algorithm) + "\n" + claimed.time + "\n" + scope_of(claimed) + "\n" +
         crypto::hex(crypto::sha256::of(canonical));
}

std::string derive_signing_key(const claim& claimed, std::string_view secret) {
  auto key = crypto::hmac_sha256("AWS4" + std::string(secret), claimed.date);
  key = crypto::hmac_sha256(key, claimed.region);
  key = crypto::hmac_sha256(key, claimed.service);
  return crypto::hmac_sha256(key, "aws4_request");
}

/// A client signs with one key for a day, and deriving it costs more than the rest of a signature.
/// Each thread keeps a few, with all that they were derived from.
std::string signing_key(const claim& claimed, std::string_view secret) {
  struct derived {
    std::string date, region, service, secret, key;
  };
  thread_local std::array<derived, 64> recent;
  auto& kept = recent[std::hash<std::string>()(claimed.access_key) % recent.size()];
  if (kept.key.empty() || kept.date != claimed.date || kept.region != claimed.region ||
      kept.service != claimed.service || !crypto::constant_time_equal(kept.secret, secret))
    kept = {claimed.date, claimed.region, claimed.service, std::string(secret),
            derive_signing_key(claimed, secret)};
  return kept.key;
}

std::string authorization_of(const http::request& request, const target& where) {
  const auto* header = find_header(request, "authorization");
  const bool in_query = where.find("X-Amz-Algorithm") || where.find("X-Amz-Signature") ||
                        where.find("X-Amz-Credential") || where.find("Signature");
  if (header && in_query)
    throw error("InvalidArgument",
                "Only one auth mechanism allowed; only the X-Amz-Algorithm query "
                "parameter, Signature query string parameter or the Authorization "
                "header should be specified");
  if (in_query) throw error("NotImplemented", "Presigned requests are not implemented");
  if (!header) throw error("AccessDenied");
  return *header;
}

/// All of it but what is said of the body.
claim read_authorization(const http::request& request, const target& where,
                         const signed_for& expected, std::int64_t now_ms) {
  const auto header = authorization_of(request, where);
  const auto text = trimmed(header);
  if (text.substr(0, algorithm.size()) != algorithm || text.size() <= algorithm.size() ||
      text[algorithm.size()] != ' ')
    throw error("InvalidRequest",
                "The authorization mechanism you have provided is not supported. "
                "Please use AWS4-HMAC-SHA256.");
  const auto fields = split(text.substr(algorithm.size() + 1), ',');
  claim out;
  read_scope(out, field(fields, "Credential"), expected, malformed);
  out.signed_headers = split(field(fields, "SignedHeaders"), ';');
  out.signature = field(fields, "Signature");
  for (const auto& name : out.signed_headers)
    if (name.empty() || name != lower(name)) throw malformed("SignedHeaders must be lower case.");
  if (!std::is_sorted(out.signed_headers.begin(), out.signed_headers.end()))
    throw malformed("SignedHeaders must be sorted.");
  if (repeats_a_name(out.signed_headers)) throw malformed("SignedHeaders repeats a name.");
  read_time(out, request, now_ms);
  check_signed_headers(out, request);
  return out;
}

failure malformed_url(std::string why) {
  return error("AuthorizationQueryParametersError",
               "The presigned URL is malformed; " + std::move(why));
}

std::string url_field(const target& where, const std::string& name) {
  auto value = where.value(name);
  if (value.empty()) throw malformed_url("it lacks " + name + ".");
  return value;
}

void read_url_time(claim& out, const target& where, std::int64_t now_ms) {
  out.time = url_field(where, "X-Amz-Date");
  const auto time = parse_amz_time(out.time);
  if (!time || !out.time.starts_with(out.date))
    throw malformed_url("X-Amz-Date is no time on the day of X-Amz-Credential.");
  const auto seconds = parse_number(url_field(where, "X-Amz-Expires"), url_seconds_max);
  if (!seconds) throw malformed_url("X-Amz-Expires must be at most 604800 seconds, a week.");
  if (*time > now_ms + skew_ms_max) throw error("AccessDenied", "Request is not valid yet");
  expect_unexpired(*time + static_cast<std::int64_t>(*seconds) * 1000, now_ms);
}

}  // namespace

void expect_timely(std::optional<std::int64_t> time, std::int64_t now_ms) {
  if (!time)
    throw error("AccessDenied", "AWS authentication requires a valid Date or x-amz-date header");
  if (*time <= now_ms + skew_ms_max && *time >= now_ms - skew_ms_max) return;
  auto skewed = error("RequestTimeTooSkewed");
  skewed.details = {{"RequestTime", iso_time(*time)},
                    {"ServerTime", iso_time(now_ms)},
                    {"MaxAllowedSkewMilliseconds", std::to_string(skew_ms_max)}};
  throw skewed;
}

claim read_claim(const http::request& request, const target& where, signed_regions regions,
                 std::int64_t now_ms) {
  auto out = read_authorization(request, where, {"s3", regions, regions.own}, now_ms);
  read_payload_hash(out, request);
  return out;
}

claim read_url_claim(const http::request& request, const target& where, signed_regions regions,
                     std::int64_t now_ms) {
  if (url_field(where, "X-Amz-Algorithm") != algorithm)
    throw malformed_url("X-Amz-Algorithm must be AWS4-HMAC-SHA256.");
  claim out{.payload_hash = std::string(unsigned_payload), .by = signed_by::url_v4};
  read_scope(out, url_field(where, "X-Amz-Credential"), {"s3", regions, regions.own},
             malformed_url);
  out.signed_headers = split(url_field(where, "X-Amz-SignedHeaders"), ';');
  if (repeats_a_name(out.signed_headers))
    throw malformed_url("X-Amz-SignedHeaders repeats a name.");
  out.signature = url_field(where, "X-Amz-Signature");
  read_url_time(out, where, now_ms);
  check_signed_headers(out, request);
  const auto whole = with_query_headers(request, where);
  if (find_header(whole, "x-amz-content-sha256")) read_payload_hash(out, whole);
  return out;
}

claim read_iam_claim(const http::request& request, const target& where, signed_regions regions,
                     std::int64_t now_ms, std::string_view body, std::string_view service) {
  auto out = read_authorization(request, where, {service, regions, "us-east-1"}, now_ms);
  out.payload_hash = crypto::hex(crypto::sha256::of(body));
  const auto* said = find_header(request, "x-amz-content-sha256");
  if (said && trimmed(*said) != out.payload_hash) throw error("XAmzContentSHA256Mismatch");
  return out;
}

claim read_anonymous_claim(const http::request& request) {
  claim out{.payload_hash = std::string(unsigned_payload), .by = signed_by::nobody};
  if (find_header(request, "x-amz-content-sha256")) read_payload_hash(out, request);
  if (out.in_chunks() && out.payload_hash != unsigned_chunks)
    throw error("AccessDenied", "Signed chunks need a signed request.");
  return out;
}

claim read_form_claim(const form_fields& form, signed_regions regions) {
  const auto field = [&](const std::string& name) {
    auto value = form.value(name);
    if (value.empty()) throw error("InvalidArgument", "A signed form needs a field " + name + ".");
    return value;
  };
  claim out{.payload_hash = std::string(unsigned_payload),
            .by = form.find("x-amz-algorithm") ? signed_by::form_v4 : signed_by::form_v2,
            .token = form.value("x-amz-security-token"),
            .form_policy = field("policy")};
  if (out.by == signed_by::form_v2) {
    out.access_key = field("awsaccesskeyid");
    out.signature = field("signature");
    return out;
  }
  if (field("x-amz-algorithm") != algorithm)
    throw error("InvalidArgument", "x-amz-algorithm must be AWS4-HMAC-SHA256.");
  read_scope(out, field("x-amz-credential"), {"s3", regions, regions.own}, [](std::string why) {
    return error("InvalidArgument", "x-amz-credential is malformed; " + std::move(why));
  });
  out.time = field("x-amz-date");
  out.signature = field("x-amz-signature");
  return out;
}

std::string form_signature_of(const claim& claimed, std::string_view secret) {
  if (claimed.by == signed_by::form_v2)
    return crypto::base64(crypto::hmac_sha1(secret, claimed.form_policy));
  return crypto::hex(crypto::hmac_sha256(signing_key(claimed, secret), claimed.form_policy));
}

std::string signature_of(const http::request& request, const target& where, const claim& claimed,
                         std::string_view secret) {
  const auto to_sign = string_to_sign(claimed, canonical_request(request, where, claimed));
  return crypto::hex(crypto::hmac_sha256(signing_key(claimed, secret), to_sign));
}

failure signature_mismatch(const http::request& request, const target& where,
                           const claim& claimed) {
  auto wrong = error("SignatureDoesNotMatch");
  const auto canonical = canonical_request(request, where, claimed);
  const auto shown = [](const std::string& text) {
    return valid_utf8(text) ? text : plain_text::percent_encoded(text, "\n /:;,=&%");
  };
  wrong.details = {{"AWSAccessKeyId", claimed.access_key},
                   {"StringToSign", shown(string_to_sign(claimed, canonical))},
                   {"SignatureProvided", shown(claimed.signature)},
                   {"CanonicalRequest", shown(canonical)}};
  return wrong;
}

void verify(const http::request& request, const target& where, const claim& claimed,
            std::string_view secret) {
  expect_signature(signature_of(request, where, claimed, secret), claimed.signature);
}

void expect_signature(std::string_view right, std::string_view claimed) {
  if (!crypto::constant_time_equal(right, claimed)) throw error("SignatureDoesNotMatch");
}

chunk_signer::chunk_signer(const claim& claimed, std::string_view secret)
    : key_(signing_key(claimed, secret)),
      time_and_scope_(claimed.time + "\n" + scope_of(claimed)),
      previous_(claimed.signature) {}

std::string chunk_signer::of_chunk(std::string_view hash) {
  return next("AWS4-HMAC-SHA256-PAYLOAD", fmt::format("{}\n{}", empty_payload, crypto::hex(hash)));
}

std::string chunk_signer::of_trailer(std::string_view lines) {
  return next("AWS4-HMAC-SHA256-TRAILER", crypto::hex(crypto::sha256::of(lines)));
}

std::string chunk_signer::next(std::string_view kind, const std::string& hashes) {
  const auto to_sign =
      std::string(kind) + "\n" + time_and_scope_ + "\n" + previous_ + "\n" + hashes;
  previous_ = crypto::hex(crypto::hmac_sha256(key_, to_sign));
  return previous_;
}

}  // namespace dunlin::s3
