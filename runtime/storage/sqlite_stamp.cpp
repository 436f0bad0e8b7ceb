#include "runtime/storage/sqlite_stamp.hpp"

#include "runtime/disk/crc32c.hpp"

#include <array>
#include <bit>
#include <cstring>

namespace dunlin {

static_assert(std::endian::native == std::endian::little);

// SQLite computes the checksum of a log frame before the VFS sees the page, so a stamp must not
// change that checksum. For each pair of words it computes s0 += x0 + s1, and then s1 += x1 + s0.
// The last three words (c, -c, -c) therefore give the same result as three zeros.
static std::array<std::uint32_t, 3> stamp_of(std::string_view page, std::uint32_t number) {
  const auto crc = crc32c(page.substr(0, page.size() - stamp_bytes), number);
  return {crc, 0U - crc, 0U - crc};
}

void stamp_page(std::span<char> page, std::uint32_t number) {
  const auto stamp = stamp_of({page.data(), page.size()}, number);
  static_assert(sizeof stamp == stamp_bytes);
  std::memcpy(page.last(stamp_bytes).data(), stamp.data(), stamp_bytes);
}

bool is_stamped(std::string_view page, std::uint32_t number) {
  const auto stamp = stamp_of(page, number);
  return std::memcmp(&page[page.size() - stamp_bytes], stamp.data(), stamp_bytes) == 0;
}

std::uint32_t sqlite_number(std::string_view bytes, std::size_t offset, std::size_t size) {
  std::uint32_t number = 0;
  for (const auto one : bytes.substr(offset, size))
    number = number << 8U | static_cast<std::uint8_t>(one);
  return number;
}

}  // namespace dunlin
