/// BODY: the request's bytes, piece by piece, proven before the last piece is said to be the last:
/// length, x-amz-content-sha256, Content-MD5 and x-amz-checksum-* (checklist rows 8 and 9).
#pragma once

#include "actors/s3_gateway/byte_source.hpp"
#include "actors/s3_gateway/chunks.hpp"
#include "actors/s3_gateway/context.hpp"
#include "runtime/crypto/hash.hpp"

#include <optional>
#include <string>

namespace dunlin::s3 {

/// Throws MissingContentLength unless the body has a length or comes in HTTP chunks.
void expect_length(const http::request& request);

/// Whether its body can be read a second time: a small one is kept while the bucket may turn out to
/// be another. Not a form, whose fields change the request.
bool keeps_body(const context& c);

class body_reader final : public byte_source {
public:
  /// Throws MissingContentLength, EntityTooLarge, InvalidDigest.
  body_reader(context& c, std::uint64_t bytes_max);

  /// options::piece_bytes of the body, fewer only at its end; empty: it ended and everything
  /// matched. Throws IncompleteBody, RequestTimeout, XAmzContentSHA256Mismatch, BadDigest.
  task<buffer> next() override;
  std::uint64_t least_bytes() const override { return length_.value_or(0); }

private:
  task<std::string> read(std::size_t size);
  task<bool> pull(std::size_t size);
  task<void> read_to_end();
  void prove();

  context& c_;
  std::optional<std::uint64_t> length_;  ///< none: the last HTTP chunk ends the body
  std::uint64_t bytes_max_;
  std::uint64_t left_;  ///< of the length, or else of the limit
  bool drained_ = false;
  std::size_t read_ = 0;  ///< with frames
  std::optional<chunk_decoder> chunks_;
  std::string ahead_;  ///< read and decoded, not yet given
  body_digest sha256_{crypto::lane_algorithm::sha256};
  std::string payload_hash_;  ///< empty: the body has none
  bool ended_ = false;
};

/// A small body in one piece. Throws MaxMessageLengthExceeded.
task<std::string> read_all(context& c, std::uint64_t bytes_max);

/// For verbs that take no body: the client's hash must be that of nothing, or not signed.
void expect_no_body(context& c);

}  // namespace dunlin::s3
