/// VISIBLE PARTS: which bytes of a cell's slices, or of a map's pieces, no later one covers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

namespace dunlin::files {

/// Calls `visit(piece, begin, end)` for each visible part between the two offsets, from the last
/// piece to the first.
template <class Pieces, class Visit>
void for_each_visible(const Pieces& pieces, std::uint64_t from, std::uint64_t until, Visit visit) {
  std::map<std::uint64_t, std::uint64_t> gaps;  // the begin of each, by its end
  if (from < until) gaps[until] = from;
  for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) {
    const std::uint64_t piece_begin = piece->offset(), piece_end = piece_begin + piece->length();
    auto gap = gaps.upper_bound(piece_begin);
    while (gap != gaps.end() && gap->second < piece_end) {
      const auto [gap_end, gap_begin] = *gap;
      const auto begin = std::max(gap_begin, piece_begin), end = std::min(gap_end, piece_end);
      visit(*piece, begin, end);
      gap = gaps.erase(gap);
      if (gap_begin < begin) gaps[begin] = gap_begin;
      if (end < gap_end) gaps[gap_end] = end;
    }
  }
}

}  // namespace dunlin::files
