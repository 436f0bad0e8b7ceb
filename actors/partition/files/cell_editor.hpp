/// CELL EDITOR: the steps that all changes of a file's map share.
#pragma once

#include "actors/partition/files/rows.hpp"

#include <functional>

namespace dunlin::files {

inline std::uint32_t end_of(const Cell::Slice& one) { return one.offset() + one.length(); }
std::uint64_t length_of(const NewSegment& data);

/// Stores a segment to which so many slices will refer, and returns its id.
std::uint64_t add_segment(transaction& tx, const Inode& file, const NewSegment& data,
                          std::uint64_t slices);
/// A segment is erased with its last slice. The janitor gives borrowed pages back to their lender.
void count_slices(transaction& tx, const Inode& file, std::uint64_t id, int step);

/// Makes the folds fail that have read these cells earlier, and outdates their cached maps.
void log_write(transaction& tx, const Inode& file, std::uint64_t first, std::uint64_t last);

/// Changes one cell, and keeps the counts of the inode and the segments right.
class cell_editor {
public:
  cell_editor(transaction& tx, Inode& file, std::uint64_t index);

  void drop_if(const std::function<bool(const Cell::Slice&)>& is_dead);
  void store();

  Cell cell;

private:
  transaction& tx_;
  Inode& file_;
  std::uint64_t index_, covered_;
};

}  // namespace dunlin::files
