#include "runtime/extents/page_reading.hpp"

#include "runtime/disk/crc32c.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace dunlin::extents {

namespace {

result<std::string> bytes_of(file& data, std::uint64_t offset, std::size_t size, patience how) {
  if (how == patience::waits) return data.pread(offset, size);
  auto bytes = data.pread_at_hand(offset, size);
  if (!bytes) return ec::unavailable;
  return std::move(*bytes);
}

/// A freed page reads as zeros from its first byte; anything else that is no header is damage.
ec why_no_header(std::string_view bytes) {
  const auto zeros = std::all_of(bytes.begin(), bytes.end(), [](char c) { return c == 0; });
  return zeros ? ec::not_found : ec::damaged;
}

}  // namespace

result<page_header> read_header(file& data, const page_place& where, std::uint64_t salt,
                                const std::string& page, patience how) {
  const auto bytes = bytes_of(data, where.offset, where.header_bytes, how);
  if (!bytes) return bytes.error();
  auto decoded = decode(*bytes, salt);
  if (!decoded) return why_no_header(*bytes);
  if (decoded->header.page != page || decoded->header.length != where.length) return ec::damaged;
  return std::move(decoded->header);
}

result<buffer> read_blocks(file& data, const page_place& where, const page_header& header,
                           std::uint64_t offset, std::uint64_t length, patience how) {
  const auto from = offset / block_bytes * block_bytes;
  const auto end = std::min<std::uint64_t>(
      (offset + length + block_bytes - 1) / block_bytes * block_bytes, where.length);
  auto bytes = bytes_of(data, where.offset + where.header_bytes + from, end - from, how);
  if (!bytes) return bytes.error();
  if (bytes->size() != end - from) return ec::damaged;
  const auto view = std::string_view(*bytes);
  for (auto at = from; at < end; at += block_bytes)
    if (crc32c(view.substr(at - from, block_bytes)) != header.block_sums[at / block_bytes] &&
        !planted(bug::read_without_checksum))
      return ec::damaged;
  if (from == offset && end == offset + length)
    return std::make_shared<const std::string>(std::move(*bytes));
  return std::make_shared<const std::string>(bytes->substr(offset - from, length));
}

}  // namespace dunlin::extents
