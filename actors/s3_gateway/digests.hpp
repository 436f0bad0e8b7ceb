/// DIGESTS of bytes on their way in: MD5 for the ETag and at most one checksum, held against what
/// the client has promised.
#pragma once

#include "actors/s3_gateway/checksum.hpp"
#include "actors/s3_gateway/hashing/body_digest.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace dunlin::s3 {

class content_digests {
public:
  /// Content-MD5. Throws InvalidDigest.
  void expect_md5(const http::request& request);
  /// x-amz-checksum-*, as header or as announced trailer. Throws InvalidRequest for several, for a
  /// value that cannot be one, and for an algorithm without its value.
  void expect_checksum(const http::request& request);
  /// Before the first byte: this checksum is wanted. Throws InvalidRequest if another was promised.
  void compute(checksum_kind kind);
  bool computes_a_checksum() const { return kind_.has_value(); }
  bool promises_any() const { return wanted_md5_ || kind_; }

  /// Takes the next piece, and at last an empty one. Throws if a hasher does not answer.
  task<void> add(services& world, buffer piece);
  /// What followed the body. Throws MalformedTrailerError unless that was announced.
  void take_trailer(const std::optional<http::header>& trailer);
  /// After the empty piece. Throws BadDigest.
  void prove();

  /// After prove(): hex MD5, and the checksum if there is one.
  const std::string& etag() const { return etag_; }
  const std::optional<v1::Checksum>& checksum() const { return checksum_; }

private:
  std::optional<std::string> wanted_md5_;  ///< raw
  std::optional<checksum_kind> kind_;
  std::optional<v1::Checksum> wanted_;
  bool trails_ = false;
  body_digest md5_{crypto::lane_algorithm::md5};
  std::optional<body_digest> sha256_;        ///< if that is the checksum
  std::optional<running_checksum> running_;  ///< if it is another
  std::string etag_;
  std::optional<v1::Checksum> checksum_;
};

}  // namespace dunlin::s3
