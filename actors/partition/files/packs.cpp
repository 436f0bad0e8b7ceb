// Packs move the small segments of a cell into one new segment.
#include "actors/partition/files/cell_editor.hpp"
#include "actors/partition/files/contents.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace dunlin::files {

/// Returns where the pack has the slice's bytes. A hole may have cut the slice since the read.
static std::optional<std::uint64_t> offset_in_pack(const Command::Pack& wish,
                                                   const Cell::Slice& one) {
  std::uint64_t start = 0;
  for (const auto& source : wish.sources()) {
    if (source.segment() == one.segment() && source.segment_offset() <= one.segment_offset()) {
      const auto skipped = one.segment_offset() - source.segment_offset();
      if (skipped + one.length() <= source.length())
        return start + (planted<"pack_ignores_new_holes">() ? 0 : skipped);
    }
    start += source.length();
  }
  return std::nullopt;
}

/// Joins slices that follow each other in the file and in the pack, so that appends do not make the
/// cell longer. The later slice takes the bytes of the earlier, which gets the length 0.
static void join_neighbours(Cell& cell, std::vector<int> packed) {
  auto& all = *cell.mutable_slices();
  std::ranges::sort(packed, {}, [&](int at) { return std::pair(all[at].segment_offset(), at); });
  for (std::size_t next = 1; next < packed.size(); ++next) {
    const auto left = all[packed[next - 1]], right = all[packed[next]];
    if (end_of(left) != right.offset() ||
        left.segment_offset() + left.length() != right.segment_offset())
      continue;
    const auto lower = std::min(packed[next - 1], packed[next]);
    const auto upper = std::max(packed[next - 1], packed[next]);
    const auto covers_lower = [&](const Cell::Slice& one) {
      return one.length() > 0 && one.offset() < end_of(all[lower]) &&
             all[lower].offset() < end_of(one);
    };
    if (std::any_of(all.begin() + lower + 1, all.begin() + upper, covers_lower) &&
        !planted<"pack_reorders_slices">())
      continue;
    all[lower].set_length(0);
    all[upper].set_offset(left.offset());
    all[upper].set_segment_offset(left.segment_offset());
    all[upper].set_length(left.length() + right.length());
    packed[next] = upper;
  }
}

Error pack(transaction& tx, Inode& file, const Command::Pack& wish, const NewSegment& data) {
  std::uint64_t length = 0;
  for (const auto& source : wish.sources())
    length += source.length();
  require(data.has_pages() && length > 0 && length == length_of(data), ERR_INVAL);
  cell_editor edit(tx, file, wish.cell());
  auto& all = *edit.cell.mutable_slices();
  std::vector<int> packed;
  for (int at = 0; at < all.size(); ++at)
    if (const auto offset = offset_in_pack(wish, all[at])) {
      count_slices(tx, file, all[at].segment(), -1);
      all[at].set_segment(data.id());
      all[at].set_segment_offset(*offset);
      packed.push_back(at);
    }
  if (packed.empty()) return ERR_PRECONDITION;
  if (std::ssize(packed) < wish.sources_size()) DUNLIN_REACHED("files.pack_partly_outdated");
  add_segment(tx, file, data, packed.size());
  join_neighbours(edit.cell, std::move(packed));
  edit.drop_if([](const Cell::Slice& one) { return one.length() == 0; });
  edit.store();
  if (!data.has_cipher()) file.clear_content_key();
  // A joined slice has bytes that are older than its tick, so no earlier fold may follow.
  log_write(tx, file, wish.cell(), wish.cell());
  return OK;
}

}  // namespace dunlin::files
