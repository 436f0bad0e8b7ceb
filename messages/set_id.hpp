/// SET IDS: what the id of a replica set or a page says about it. This is a stored format.
#pragma once

#include <cstdint>
#include <string_view>

namespace dunlin::classes {

/// A coded set consists of columns. Each is a replica set with one node and an id of its own.
enum class set_kind : std::uint8_t { copies, coded, external, bucket_marker };

inline constexpr std::uint32_t columns_max = 32, classes_max = 255, sets_max = 256;

/// Returns the id of the set's first column, which is the one that rows name.
constexpr std::uint32_t set_id(std::uint32_t class_id, set_kind kind, std::uint32_t index = 0) {
  return (class_id << 20U) + (static_cast<std::uint32_t>(kind) << 18U) + (index * columns_max);
}

/// No cluster has this set.
inline constexpr std::uint32_t no_set = set_id(0, set_kind::copies, sets_max);

constexpr std::uint32_t class_of(std::uint32_t set) { return set >> 20U; }
constexpr set_kind kind_of(std::uint32_t set) { return static_cast<set_kind>((set >> 18U) & 3U); }
constexpr bool is_coded(std::uint32_t set) { return kind_of(set) == set_kind::coded; }
constexpr bool is_external(std::uint32_t set) { return kind_of(set) >= set_kind::external; }
constexpr std::uint32_t column_of(std::uint32_t set) {
  return is_coded(set) ? set % columns_max : 0;
}
constexpr std::uint32_t first_column(std::uint32_t set) { return set - column_of(set); }

/// A page that prefers one kind of disk has a mark in its id, so the preference survives repair and
/// moves. The first byte stays random, because digests are grouped by it.
inline constexpr std::string_view ssd_mark = "ssd", hdd_mark = "hdd";
inline constexpr std::size_t device_mark_offset = 1;

constexpr bool has_mark(std::string_view page, std::string_view mark) {
  return !page.empty() && page.substr(device_mark_offset).starts_with(mark);
}

}  // namespace dunlin::classes
