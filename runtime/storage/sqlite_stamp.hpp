/// The checksum of a SQLite page (docs/decisions/0057). It lies in the bytes that SQLite reserves
/// at the end of each page, in the database and in its log alike. The code calls it a stamp.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace dunlin {

inline constexpr int stamp_bytes = 12;

/// What the connections of one database do about stamps.
enum class page_checks : std::uint8_t {
  none,      ///< Its pages have no room for them.
  written,   ///< They are written, but a release without checksums may have left wrong ones.
  verified,  ///< They are written, and every read verifies them.
};

/// Pages are numbered from 1.
void stamp_page(std::span<char> page, std::uint32_t number);
bool is_stamped(std::string_view page, std::uint32_t number);

/// Reads a big-endian number of SQLite's file format.
std::uint32_t sqlite_number(std::string_view bytes, std::size_t offset, std::size_t size = 4);

// The layout of SQLite's log (https://www.sqlite.org/fileformat2.html, 4.1).
inline constexpr std::size_t sqlite_log_head_bytes = 32;
inline constexpr std::size_t sqlite_frame_head_bytes = 24;

}  // namespace dunlin
