/// FILE CONTENTS: mutable bytes on immutable segments (F4, F7). The caller stores the inode.
#pragma once

#include "actors/partition/files/rows.hpp"

#include <vector>

namespace dunlin::files {

/// Is thrown when a cell must be packed or folded before it takes another patch.
struct crowded_cell {
  std::uint64_t index;
};

/// Returns the cells that should be packed or folded soon.
std::vector<std::uint64_t> write_segment(transaction& tx, Inode& file, std::uint64_t offset,
                                         const NewSegment& data);

/// Replaces the slices that some cells had at the read tick by one segment. Returns
/// ERR_PRECONDITION unless the write log shows that the cells have received only patches since
/// then.
Error fold(transaction& tx, Inode& file, const Command::Fold& wish, const NewSegment& data);

/// Lets the slices of a cell that still refer to the sources refer to the new segment. Segments
/// never change, so this is right whatever has happened since the read. Returns ERR_PRECONDITION if
/// no such slice is left.
Error pack(transaction& tx, Inode& file, const Command::Pack& wish, const NewSegment& data);

/// Returns whether the inode and the map of the cell are as they were at that tick.
bool is_unchanged(const view& in, const Inode& file, std::uint64_t cell, std::uint64_t since);

void resize(transaction& tx, Inode& file, std::uint64_t size);

/// Returns how many of the bytes it has cloned. It is in clones.cpp.
std::uint64_t clone_cells(transaction& tx, Inode& file, const Command::Clone& order);

/// Takes those of the file's bytes from `offset` to `end` out of a cell that lie in it.
void punch_cell(transaction& tx, Inode& file, std::uint64_t index, std::uint64_t offset,
                std::uint64_t end);
/// Makes a batch of the bytes a hole. Returns whether none is left.
bool punch_hole(transaction& tx, Inode& file, const Range& bytes);
/// Finds the next hole or data. With Reply.more, the search must go on from Reply.offset.
void seek(const view& in, const Inode& file, const Query::Seek& wish, Reply& reply);

/// Erases a batch of the cells beyond the size. If some are left, it leaves a chore.
void trim(transaction& tx, Inode& file);

/// The map may end early, but it covers at least two cells of the span. Holes never end it.
Map map_of(const view& in, const Inode& file, const Query::Span& span);

/// Gives a segment other pages with the same bytes.
void recode_segment(transaction& tx, const Command& command);

}  // namespace dunlin::files
