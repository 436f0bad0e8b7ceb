/// DISK CHOICE: on which of a node's disks a page belongs (F2, F5, F19, docs/decisions/0036). Short
/// pages and those that are read often on fast disks, the others on slow ones; and none stays much
/// fuller than another of its class. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace dunlin::extents {

struct disk_facts {
  bool slow = false;
  bool drains = false;
  std::uint64_t room = 0;  ///< none if it is away
  std::uint64_t capacity = 0;
  std::size_t queued = 0;  ///< pages that wait to be written
};
using disk_row = std::span<const disk_facts>;

/// Returns the disks in the order in which a lot prefers them, if they have equal room.
std::vector<std::size_t> disk_order(std::size_t disks, std::uint64_t lot);

/// `lot` is the hash of the page's id. It ranks the suitable disks, weighted by their room. The
/// second one is taken if its queue is shorter than that of the first. None: all are full.
std::optional<std::size_t> disk_for_new(disk_row disks, std::uint64_t length, std::uint64_t lot);

/// Hides the disks of the other kind from a page that prefers one, as long as that has room.
std::vector<disk_facts> disks_for_page(disk_row disks, std::string_view page);

/// Where a page that nobody reads had better be; none: where it is.
std::optional<std::size_t> disk_for_cold(disk_row disks, std::size_t from, std::uint64_t length,
                                         std::uint64_t lot);

/// The same of one that is read often.
std::optional<std::size_t> disk_for_hot(disk_row disks, std::size_t from, std::uint64_t length);

}  // namespace dunlin::extents
