/// PIECE: so many bytes of an object go through a porter at once, and are one file of an archive.
#pragma once

#include <cstdint>

namespace dunlin {

/// Part of the format of archives: never changes.
inline constexpr std::uint64_t piece_bytes_max = 8U << 20U;

}  // namespace dunlin
