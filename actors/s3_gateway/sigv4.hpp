/// SIGNATURE V4 in the Authorization header or the query (U2, checklist rows 1 to 6). Pure: the
/// secret comes in, a verdict goes out.
#pragma once

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/form_data.hpp"
#include "actors/s3_gateway/presigned.hpp"
#include "actors/s3_gateway/target.hpp"
#include "messages/world.hpp"
#include "runtime/http/exchange.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::s3 {

inline constexpr std::int64_t skew_ms_max = 15 * 60 * 1000;
inline constexpr std::string_view unsigned_payload = "UNSIGNED-PAYLOAD";
inline constexpr std::string_view signed_chunks = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
inline constexpr std::string_view signed_chunks_and_trailer =
    "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
inline constexpr std::string_view unsigned_chunks = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";
inline constexpr std::string_view empty_payload =
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// What the client claims; nothing of it is proven yet.
struct claim {
  std::string access_key;
  std::string date;  ///< of the scope, yyyymmdd
  std::string region;
  std::string service = "s3";
  std::vector<std::string> signed_headers;  ///< lower case, ascending
  std::string signature;
  std::string time;          ///< x-amz-date
  std::string payload_hash;  ///< 64 hex digits, unsigned_payload, or a kind of chunks
  signed_by by = signed_by::header;
  std::string token{};        ///< of temporary keys
  std::string form_policy{};  ///< what the signature of a form is of

  bool by_header() const { return by == signed_by::header || by == signed_by::header_v2; }
  bool by_form() const { return by == signed_by::form_v4 || by == signed_by::form_v2; }
  bool in_chunks() const { return payload_hash.starts_with("STREAMING-"); }
};

/// For which a request may be signed.
struct signed_regions {
  signed_regions(std::string_view region, const v1::World* known) : own{region}, others{known} {}
  signed_regions(const char* region) : own{region} {}  // NOLINT: of a cluster that stands alone
  bool has(std::string_view name) const {
    return name == own || (others && has_joined(find_region(*others, name)));
  }
  /// A cluster without other regions accepts any region in a signature.
  bool is_alone() const { return !others || others->regions_size() <= 1; }
  std::string_view own;
  const v1::World* others = nullptr;
};

/// Reads and checks everything that needs no secret: the header's shape, scope, date and skew, that
/// host and every x-amz-* header are signed, the form of the payload hash. Throws S3 failures.
claim read_claim(const http::request& request, const target& where, signed_regions regions,
                 std::int64_t now_ms);

/// The same of a presigned URL, whose age is judged by X-Amz-Expires.
claim read_url_claim(const http::request& request, const target& where, signed_regions regions,
                     std::int64_t now_ms);

/// The same of a request to IAM or STS, which have one endpoint for all regions and sign their
/// small `body` itself.
claim read_iam_claim(const http::request& request, const target& where, signed_regions regions,
                     std::int64_t now_ms, std::string_view body, std::string_view service);

/// Throws AccessDenied without a time, and RequestTimeTooSkewed.
void expect_timely(std::optional<std::int64_t> time, std::int64_t now_ms);

/// Of a request without a signature: only what it says of its body.
claim read_anonymous_claim(const http::request& request);

/// Of a form that has a policy, signed by either version.
claim read_form_claim(const form_fields& form, signed_regions regions);
std::string form_signature_of(const claim& claimed, std::string_view secret);

/// The signature that the holder of `secret` makes of this request.
std::string signature_of(const http::request& request, const target& where, const claim& claimed,
                         std::string_view secret);

/// Returns SignatureDoesNotMatch with the texts that the server has signed.
failure signature_mismatch(const http::request& request, const target& where, const claim& claimed);

/// Throws SignatureDoesNotMatch; compares in constant time.
void verify(const http::request& request, const target& where, const claim& claimed,
            std::string_view secret);

/// Throws SignatureDoesNotMatch, in the same time wherever they differ.
void expect_signature(std::string_view right, std::string_view claimed);

/// Signatures within a body. Each covers the one before, the first that of the request: no chunk
/// can be dropped, moved or taken from another body.
class chunk_signer {
public:
  chunk_signer(const claim& claimed, std::string_view secret);

  /// Of the next chunk, from the raw SHA-256 of its bytes.
  std::string of_chunk(std::string_view hash);
  /// After the last chunk: of "name:value\n".
  std::string of_trailer(std::string_view lines);

private:
  std::string next(std::string_view kind, const std::string& hashes);

  std::string key_;
  std::string time_and_scope_;
  std::string previous_;
};

}  // namespace dunlin::s3
