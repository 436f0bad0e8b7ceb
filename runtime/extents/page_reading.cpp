#include "runtime/extents/page_reading.hpp"

#include "runtime/crypto/crc_joiner.hpp"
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

/// Joins the stored checksums of whole blocks, and looks only at the bytes of partial ones.
std::uint32_t crc_of_range(const page_header& header, std::uint64_t offset,
                           std::string_view bytes) {
  if (planted(bug::read_without_checksum)) return crc32c(bytes);
  crypto::crc_joiner range(crypto::crc32c_polynomial);
  while (!bytes.empty()) {
    const auto part = bytes.substr(0, block_bytes - (offset % block_bytes));
    const auto is_whole =
        offset % block_bytes == 0 &&
        part.size() == std::min<std::uint64_t>(block_bytes, header.length - offset);
    const auto crc = is_whole ? header.block_sums[offset / block_bytes] : crc32c(part);
    if (range.crc() == 0 && part.size() == bytes.size())
      return crc;  // Joining would change nothing.
    range.append(crc, part.size());
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
  return static_cast<std::uint32_t>(range.crc());
}

result<buffer> read_unverified(file& data, const page_place& where, std::uint64_t offset,
                               std::uint64_t length, patience how) {
  auto bytes = bytes_of(data, where.offset + where.header_bytes + offset, length, how);
  if (!bytes) return bytes.error();
  if (bytes->size() != length) return ec::damaged;
  return std::make_shared<const std::string>(std::move(*bytes));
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

result<page_range> read_range(file& data, const page_place& where, std::uint64_t salt,
                              const std::string& page, std::uint64_t offset, std::uint64_t length,
                              patience how, verifier by) {
  auto header = read_header(data, where, salt, page, how);
  if (!header) return header.error();
  offset = std::min<std::uint64_t>(offset, where.length);
  if (length == 0 || length > where.length - offset) length = where.length - offset;
  const auto end = offset + length;
  const auto verifies = by == verifier::store || offset % block_bytes != 0 ||
                        (end % block_bytes != 0 && end != where.length);
  auto bytes = verifies ? read_blocks(data, where, *header, offset, length, how)
                        : read_unverified(data, where, offset, length, how);
  if (!bytes) return bytes.error();
  const auto crc = crc_of_range(*header, offset, **bytes);
  return page_range{std::move(*bytes),       where.length, where.replica_set,
                    std::move(header->item), crc,          verifies};
}

}  // namespace dunlin::extents
