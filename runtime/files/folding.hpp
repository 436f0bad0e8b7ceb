/// FOLDING: rewrites many slices of a file as one segment (F6, F7). The partition answers
/// ERR_PRECONDITION if a truncation, a run or another fold came first. Both throw `unanswered`.
#pragma once

#include "runtime/files/keyring.hpp"

namespace dunlin::files {

/// Makes room for further patches. Holes between the slices become zeros.
task<Error> fold_cell(keyring& keys, std::uint64_t random, std::uint64_t inode, std::uint64_t cell);

struct consolidated {
  std::uint64_t next_cell = 0;  ///< is always beyond the first
  std::uint64_t bytes = 0;      ///< 0: the file stays as it was
};

/// Rewrites the cells from `first` up to `end`, but stops at a hole.
task<consolidated> consolidate(keyring& keys, std::uint64_t random, std::uint64_t inode,
                               std::uint64_t first, std::uint64_t end);

}  // namespace dunlin::files
