/// ISO TIME as policies, locks and lifecycle rules write it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace dunlin::policy {

/// Milliseconds since the epoch of 2026-12-24T18:00:00.25+01:00. Fraction and zone may be missing,
/// or all of the time of day; then it is UTC.
std::optional<std::int64_t> parse_iso_time(std::string_view text);

}  // namespace dunlin::policy
