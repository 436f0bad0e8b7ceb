#include "actors/s3_gateway/checksum.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"
#include "runtime/crypto/crc32.hpp"
#include "runtime/crypto/crc_joiner.hpp"
#include "runtime/crypto/sha1.hpp"
#include "runtime/disk/crc32c.hpp"

#include <array>

namespace dunlin::s3 {

namespace {

constexpr std::array all_checksums{
    v1::Checksum::CRC32,   v1::Checksum::CRC32C,   v1::Checksum::CRC64NVME, v1::Checksum::SHA1,
    v1::Checksum::SHA256,  v1::Checksum::SHA512,   v1::Checksum::MD5,       v1::Checksum::XXHASH64,
    v1::Checksum::XXHASH3, v1::Checksum::XXHASH128};

std::size_t bytes_of(checksum_kind kind) {
  if (kind == v1::Checksum::SHA1) return 20;
  if (kind == v1::Checksum::SHA256) return 32;
  if (kind == v1::Checksum::SHA512) return 64;
  if (kind == v1::Checksum::MD5 || kind == v1::Checksum::XXHASH128) return 16;
  return kind == v1::Checksum::CRC32 || kind == v1::Checksum::CRC32C ? 4 : 8;
}

std::string big_endian(std::uint64_t value, std::size_t bytes) {
  std::string out;
  while (bytes-- > 0)
    out += static_cast<char>(value >> 8 * bytes & 0xff);
  return out;
}

std::uint64_t from_big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const unsigned char c : bytes)
    value = value << 8 | c;
  return value;
}

}  // namespace

std::span<const checksum_kind> checksum_kinds() { return all_checksums; }
bool is_crc(checksum_kind kind) { return kind <= v1::Checksum::CRC64NVME; }

std::optional<checksum_kind> checksum_named(std::string_view name) {
  for (const auto kind : all_checksums)
    if (lower(name) == lower(v1::Checksum::Algorithm_Name(kind))) return kind;
  return {};
}

std::string checksum_header(checksum_kind kind) {
  return "x-amz-checksum-" + lower(v1::Checksum::Algorithm_Name(kind));
}

std::string checksum_element(checksum_kind kind) {
  return "Checksum" + v1::Checksum::Algorithm_Name(kind);
}

std::string_view checksum_type(const v1::Checksum& of) {
  return of.composite() ? "COMPOSITE" : "FULL_OBJECT";
}

v1::Checksum read_checksum(checksum_kind kind, std::string_view text) {
  text = trimmed(text);
  const auto dash = text.find('-');
  auto raw = crypto::from_base64(text.substr(0, dash));
  const bool composite = dash != std::string_view::npos;
  if (!raw || raw->size() != bytes_of(kind) ||
      (composite && !parse_number(text.substr(dash + 1), UINT32_MAX)))
    throw error("InvalidRequest", "Value for " + checksum_header(kind) + " header is invalid.");
  v1::Checksum out;
  out.set_algorithm(kind);
  out.set_value(std::move(*raw));
  out.set_composite(composite);
  return out;
}

std::string checksum_text(const v1::Checksum& of, int parts) {
  const auto text = crypto::base64(of.value());
  return of.composite() && parts > 0 ? text + "-" + std::to_string(parts) : text;
}

std::optional<v1::Checksum> checksum_in(const http::request& request) {
  constexpr std::string_view prefix = "x-amz-checksum-";
  std::optional<v1::Checksum> found;
  for (const auto& header : request.headers) {
    if (header.name.size() <= prefix.size() || !lower(header.name).starts_with(prefix)) continue;
    const auto kind = checksum_named(std::string_view(header.name).substr(prefix.size()));
    if (!kind) continue;
    if (found) throw error("InvalidRequest", "Send one x-amz-checksum- header, not several.");
    found = read_checksum(*kind, header.value);
  }
  return found;
}

std::optional<v1::Checksum> checksum_of_upload(const http::request& request) {
  const auto kind = checksum_named(header_text(request, "x-amz-checksum-algorithm"));
  const auto type = header_text(request, "x-amz-checksum-type");
  if (!kind && type.empty()) return {};
  if (!kind) throw error("InvalidRequest", "x-amz-checksum-type needs x-amz-checksum-algorithm.");
  v1::Checksum out;
  out.set_algorithm(*kind);
  out.set_composite(*kind != v1::Checksum::CRC64NVME && !(is_crc(*kind) && type == "FULL_OBJECT"));
  if (!type.empty() && type != checksum_type(out))
    throw error("InvalidRequest",
                "x-amz-checksum-type is FULL_OBJECT for CRC64NVME, either type for CRC32 and "
                "CRC32C, and COMPOSITE for the others.");
  return out;
}

void add_checksum(std::vector<http::header>& to, const v1::Checksum& of, int parts) {
  if (of.value().empty()) return;
  to.push_back({checksum_header(of.algorithm()), checksum_text(of, parts)});
  to.push_back({"x-amz-checksum-type", std::string(checksum_type(of))});
}

void write_checksum(xml_writer& xml, const v1::Checksum& of, int parts) {
  if (of.value().empty()) return;
  xml.text(checksum_element(of.algorithm()), checksum_text(of, parts));
  xml.text("ChecksumType", checksum_type(of));
}

void write_checksum_kind(xml_writer& xml, const v1::Checksum& of) {
  if (of.algorithm() == v1::Checksum::NONE) return;
  xml.text("ChecksumAlgorithm", v1::Checksum::Algorithm_Name(of.algorithm()));
  xml.text("ChecksumType", checksum_type(of));
}

running_checksum::running_checksum(checksum_kind kind) : kind_(kind) {
  if (kind == v1::Checksum::SHA256) digest_ = crypto::sha256();
  if (kind == v1::Checksum::SHA1) digest_ = crypto::sha1();
  if (kind == v1::Checksum::SHA512) digest_ = crypto::sha512();
  if (kind == v1::Checksum::MD5) digest_ = crypto::md5();
  if (kind == v1::Checksum::XXHASH64) xxhash_.emplace(crypto::xxhash::variant::xxh64);
  if (kind == v1::Checksum::XXHASH3) xxhash_.emplace(crypto::xxhash::variant::xxh3);
  if (kind == v1::Checksum::XXHASH128) xxhash_.emplace(crypto::xxhash::variant::xxh128);
}

void running_checksum::update(std::string_view bytes) {
  if (digest_)
    digest_->update(bytes);
  else if (xxhash_)
    xxhash_->update(bytes);
  else if (kind_ == v1::Checksum::CRC32)
    crc_ = crypto::crc32(bytes, crc_);
  else if (kind_ == v1::Checksum::CRC32C)
    crc_ = crc32c(bytes, crc_);
  else
    crc64_ = crypto::crc64(bytes, crc64_);
}

v1::Checksum running_checksum::finish() {
  v1::Checksum out;
  out.set_algorithm(kind_);
  const auto crc = kind_ == v1::Checksum::CRC64NVME ? crc64_ : std::uint64_t{crc_};
  out.set_value(digest_   ? digest_->finish()
                : xxhash_ ? xxhash_->finish()
                          : big_endian(crc, bytes_of(kind_)));
  return out;
}

v1::Checksum checksum_of_parts(const v1::Checksum& wanted,
                               const std::vector<const v1::PartRecord*>& parts) {
  const auto kind = wanted.algorithm();
  auto out = wanted;
  if (wanted.composite()) {
    running_checksum all(kind);
    for (const auto* part : parts)
      all.update(part->checksum().value());
    out.set_value(all.finish().value());
    return out;
  }
  crypto::crc_joiner whole(kind == v1::Checksum::CRC32    ? crypto::crc32_polynomial
                           : kind == v1::Checksum::CRC32C ? crypto::crc32c_polynomial
                                                          : crypto::crc64_nvme_polynomial);
  for (const auto* part : parts)
    whole.append(from_big_endian(part->checksum().value()), part->size());
  out.set_value(big_endian(whole.crc(), bytes_of(kind)));
  return out;
}

}  // namespace dunlin::s3
