#include "runtime/files/crowding.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace dunlin::files {

namespace {

constexpr std::uint64_t body_bytes_per_patch = 4096;
/// A cell has room for 64 such segments side by side, so appends never make it too long.
constexpr std::uint64_t large_segment_bytes = 16U << 10U;
constexpr std::uint64_t crowded_slices = 192, crowded_stored_bytes = 3 * cell_bytes;
/// The room between these and the limits above lets writers go on while a cell is packed.
constexpr std::uint64_t cell_body_bytes_max = 768U << 10U, cell_stored_bytes_max = 6 * cell_bytes;

struct cell_sums {
  explicit cell_sums(const Cell& cell) : slices(cell.slices_size()) {
    std::map<std::uint64_t, std::uint64_t> paged_bytes;
    for (const auto& one : cell.slices()) {
      stored_bytes += one.length();
      if ((one.segment() & paged_bit) != 0) {
        paged_bytes[one.segment()] += one.length();
      } else {
        body_bytes += one.length();
        mapped_body_bytes += one.segment_offset() + one.length();
        ++small_segments;
      }
    }
    for (const auto& one : paged_bytes)
      ++(one.second < large_segment_bytes ? small_segments : large_segments);
  }

  std::uint64_t slices, stored_bytes = 0, body_bytes = 0, small_segments = 0, large_segments = 0;
  /// A map has each body from its start to the end of the slice, so holes make it longer.
  std::uint64_t mapped_body_bytes = 0;
};

std::uint64_t patches_or_usual(std::uint32_t patches) {
  return patches != 0 ? patches : usual_patches;
}

std::uint64_t body_bytes_for(std::uint32_t patches) {
  return std::max(patches, usual_patches) * body_bytes_per_patch;
}

}  // namespace

std::uint64_t covered_bytes(const Cell& cell) {
  if (!cell.slices().empty() && cell.slices(0).length() == cell_bytes) return cell_bytes;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> spans;
  spans.reserve(cell.slices_size());
  for (const auto& one : cell.slices())
    spans.emplace_back(one.offset(), one.offset() + one.length());
  std::ranges::sort(spans);
  std::uint32_t sum = 0, reached = 0;
  for (const auto& [begin, end] : spans) {
    if (end > reached) sum += end - std::max(begin, reached);
    reached = std::max(reached, end);
  }
  return sum;
}

std::set<std::uint64_t> small_segments(const Cell& cell) {
  std::map<std::uint64_t, std::uint64_t> bytes;
  for (const auto& one : cell.slices())
    bytes[one.segment()] += one.length();
  std::set<std::uint64_t> small;
  for (const auto& [id, sum] : bytes)
    if ((id & paged_bit) == 0 || sum < large_segment_bytes) small.insert(id);
  return small;
}

cell_work work_for(const Cell& cell, std::uint32_t patches) {
  const cell_sums sums(cell);
  const auto is_long = sums.slices >= crowded_slices;
  // Earlier packs could not join most of these slices, so another one would not help.
  if (is_long && 2 * sums.small_segments <= sums.slices) return cell_work::fold;
  if (sums.stored_bytes > crowded_stored_bytes) return cell_work::fold;
  const auto wanted = patches_or_usual(patches);
  // One of the small segments may be the last pack, or all that a short file had before.
  const auto has_many_small =
      is_long || sums.small_segments > wanted || sums.mapped_body_bytes >= body_bytes_for(patches);
  if (!has_many_small && sums.small_segments + sums.large_segments <= 1 + wanted)
    return cell_work::none;
  // Appends cover nothing.
  const auto covered = covered_bytes(cell);
  if (2 * (sums.stored_bytes - covered) >= covered) return cell_work::fold;
  return has_many_small ? cell_work::pack : cell_work::none;
}

bool is_overfull(const Cell& cell, std::uint32_t patches) {
  const cell_sums sums(cell);
  // A restore asks for more patches than a bucket can have.
  return sums.slices > std::max<std::uint64_t>(cell_slices_max, 1 + patches_or_usual(patches)) ||
         sums.mapped_body_bytes > std::max(cell_body_bytes_max, body_bytes_for(patches)) ||
         sums.stored_bytes > cell_stored_bytes_max;
}

bool is_overfull_without_packs(const Cell& cell, std::uint32_t patches) {
  const cell_sums sums(cell);
  return sums.slices > 1 + patches_or_usual(patches) || sums.body_bytes > body_bytes_for(patches) ||
         sums.stored_bytes > crowded_stored_bytes;
}

}  // namespace dunlin::files
