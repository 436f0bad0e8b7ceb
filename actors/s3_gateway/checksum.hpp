/// CHECKSUMS that newer SDKs send with a body (x-amz-checksum-*). They are verified on the way in
/// and not stored; other algorithms are refused by the guard.
#pragma once

#include "runtime/crypto/crc64.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/http/exchange.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::s3 {

enum class checksum_kind : std::uint8_t { crc32, crc32c, sha256, sha1, crc64nvme };

/// Of a name as in x-amz-sdk-checksum-algorithm, whatever its case.
std::optional<checksum_kind> checksum_named(std::string_view name);

/// The one that the client promised for its body.
class body_checksum {
public:
  /// Nothing to check if the client promised none. Throws InvalidRequest for several, for a value
  /// that cannot be one, and for an algorithm without its value.
  explicit body_checksum(const http::request& request);

  void update(std::string_view bytes);

  /// What followed the body, before prove(). Throws MalformedTrailerError unless that was
  /// announced.
  void take_trailer(const std::optional<http::header>& trailer);

  /// At the body's end. Throws BadDigest.
  void prove();

  /// As an answer repeats it, after prove().
  std::optional<http::header> header() const;

private:
  void want(std::string_view value);
  std::string finish();

  std::optional<checksum_kind> kind_;
  std::string name_;    ///< of its header
  std::string wanted_;  ///< raw bytes
  bool trails_ = false;
  std::uint32_t crc_ = 0;
  crypto::crc64_nvme crc64_;
  std::optional<crypto::digest> digest_;
};

}  // namespace dunlin::s3
