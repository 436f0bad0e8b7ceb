/// FOLDING: rewrites many slices of a file as one segment (F6, F7). A fold copies whole cells, and
/// a pack copies only the patches of one. The partition answers ERR_PRECONDITION if another change
/// has made the copy useless. Both functions throw `unanswered`.
#pragma once

#include "runtime/files/crowding.hpp"
#include "runtime/files/keyring.hpp"

namespace dunlin::files {

struct cell_wish {
  std::uint64_t inode = 0, cell = 0;
  std::uint32_t patches = 0;             ///< the bucket's setting
  cell_work at_least = cell_work::none;  ///< also if the cell is not crowded
};

struct cell_outcome {
  cell_work work = cell_work::none;
  Error status = OK;
};

/// Makes room for further patches. In a fold, the holes between the slices become zeros.
task<cell_outcome> pack_or_fold(keyring& keys, std::uint64_t random, cell_wish wish);

struct consolidated {
  std::uint64_t next_cell = 0;  ///< is always beyond the first
  std::uint64_t bytes = 0;      ///< 0: the file stays as it was
};

/// Rewrites the cells from `first` up to `end`, but stops at a hole.
task<consolidated> consolidate(keyring& keys, std::uint64_t random, std::uint64_t inode,
                               std::uint64_t first, std::uint64_t end);

}  // namespace dunlin::files
