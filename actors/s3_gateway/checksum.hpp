/// CHECKSUMS of S3 (x-amz-checksum-*): their names, their text, and those of objects in parts.
/// Pure.
#pragma once

#include "actors/s3_gateway/xml.hpp"
#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/crypto/crc64.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/xxhash.hpp"
#include "runtime/http/exchange.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::s3 {

using checksum_kind = v1::Checksum::Algorithm;

/// S3 adds this checksum to an object that comes without one.
inline constexpr checksum_kind default_checksum = v1::Checksum::CRC64NVME;

/// Of a name as in x-amz-sdk-checksum-algorithm, whatever its case.
std::optional<checksum_kind> checksum_named(std::string_view name);
std::span<const checksum_kind> checksum_kinds();

std::string checksum_header(checksum_kind kind);   ///< x-amz-checksum-crc32
std::string checksum_element(checksum_kind kind);  ///< ChecksumCRC32
std::string_view checksum_type(const v1::Checksum& of);

/// Base64, which "-" and a number of parts may follow. Throws InvalidRequest.
v1::Checksum read_checksum(checksum_kind kind, std::string_view text);
/// `parts`: follow a composite one; 0: they do not.
std::string checksum_text(const v1::Checksum& of, int parts = 0);

/// The one that stands in the headers. Throws InvalidRequest for several.
std::optional<v1::Checksum> checksum_in(const http::request& request);

/// x-amz-checksum-algorithm and x-amz-checksum-type. Throws InvalidRequest for a pair that is none.
std::optional<v1::Checksum> checksum_of_upload(const http::request& request);

/// Value and type, if there is one.
void add_checksum(std::vector<http::header>& to, const v1::Checksum& of, int parts = 0);
void write_checksum(xml_writer& xml, const v1::Checksum& of, int parts = 0);
/// Algorithm and type, as listings show them.
void write_checksum_kind(xml_writer& xml, const v1::Checksum& of);

class running_checksum {
public:
  explicit running_checksum(checksum_kind kind);
  void update(std::string_view bytes);
  v1::Checksum finish();

private:
  checksum_kind kind_;
  std::uint32_t crc_ = 0;
  std::uint64_t crc64_ = 0;
  std::optional<crypto::xxhash> xxhash_;
  std::optional<crypto::digest> digest_;
};

/// Of an object, from those of its parts, which all have one of the algorithm that `wanted` names.
/// Unless that is composite it is a CRC.
v1::Checksum checksum_of_parts(const v1::Checksum& wanted,
                               const std::vector<const v1::PartRecord*>& parts);

bool is_crc(checksum_kind kind);

}  // namespace dunlin::s3
