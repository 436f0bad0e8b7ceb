#include "actors/s3_gateway/checksum.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"
#include "runtime/crypto/crc32.hpp"
#include "runtime/crypto/sha1.hpp"
#include "runtime/disk/crc32c.hpp"

#include <algorithm>
#include <array>

namespace dunlin::s3 {

namespace {

struct known_checksum {
  checksum_kind kind;
  std::string_view name;
  std::size_t bytes;
};

constexpr auto known = std::to_array<known_checksum>({{checksum_kind::crc32, "crc32", 4},
                                                      {checksum_kind::crc32c, "crc32c", 4},
                                                      {checksum_kind::crc64nvme, "crc64nvme", 8},
                                                      {checksum_kind::sha1, "sha1", 20},
                                                      {checksum_kind::sha256, "sha256", 32}});

std::string big_endian(std::uint64_t value, int bits) {
  std::string out;
  for (int shift = bits - 8; shift >= 0; shift -= 8)
    out += static_cast<char>(value >> shift & 0xff);
  return out;
}

}  // namespace

std::optional<checksum_kind> checksum_named(std::string_view name) {
  for (const auto& each : known)
    if (lower(name) == each.name) return each.kind;
  return {};
}

body_checksum::body_checksum(const http::request& request) {
  const auto* trailer = find_header(request, "x-amz-trailer");
  for (const auto& each : known) {
    const auto name = "x-amz-checksum-" + std::string(each.name);
    const auto* header = find_header(request, name);
    const bool trails = trailer && lower(trimmed(*trailer)) == name;
    if (!header && !trails) continue;
    if (kind_ || (header && trails))
      throw error(
          "InvalidRequest",
          "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.");
    kind_ = each.kind;
    name_ = name;
    trails_ = trails;
    if (header) want(*header);
  }
  if (trailer && !trails_)
    throw error("InvalidRequest",
                "x-amz-trailer names no checksum that is verified here: " + *trailer);
  if (kind_ == checksum_kind::sha256) digest_ = crypto::sha256();
  if (kind_ == checksum_kind::sha1) digest_ = crypto::sha1();
  const auto* algorithm = find_header(request, "x-amz-sdk-checksum-algorithm");
  if (algorithm && checksum_named(trimmed(*algorithm)) != kind_)
    throw error("InvalidRequest",
                "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or "
                "x-amz-trailer headers were found.");
}

void body_checksum::want(std::string_view value) {
  auto raw = crypto::from_base64(trimmed(value));
  if (!raw || raw->size() != std::ranges::find(known, *kind_, &known_checksum::kind)->bytes)
    throw error("InvalidRequest", "Value for " + name_ + " header is invalid.");
  wanted_ = std::move(*raw);
}

void body_checksum::take_trailer(const std::optional<http::header>& trailer) {
  if (trails_ != trailer.has_value() || (trailer && trailer->name != name_))
    throw error("MalformedTrailerError");
  if (trailer) want(trailer->value);
}

void body_checksum::update(std::string_view bytes) {
  if (!kind_) return;
  if (*kind_ == checksum_kind::crc32)
    crc_ = crypto::crc32(bytes, crc_);
  else if (*kind_ == checksum_kind::crc32c)
    crc_ = crc32c(bytes, crc_);
  else if (*kind_ == checksum_kind::crc64nvme)
    crc64_.process_bytes(bytes.data(), bytes.size());
  else
    digest_->update(bytes);
}

std::string body_checksum::finish() {
  if (kind_ == checksum_kind::crc64nvme) return big_endian(crc64_.checksum(), 64);
  return digest_ ? digest_->finish() : big_endian(crc_, 32);
}

void body_checksum::prove() {
  if (kind_ && finish() != wanted_)
    throw error("BadDigest", "The checksum you specified did not match the calculated checksum.");
}

std::optional<http::header> body_checksum::header() const {
  if (!kind_) return {};
  return http::header{name_, crypto::base64(wanted_)};
}

}  // namespace dunlin::s3
