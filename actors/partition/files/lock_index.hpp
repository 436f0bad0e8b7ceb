/// LOCK INDEX: finds the locks of a file by offset, by owner and by open (docs/decisions/0093). The
/// states remain the truth. The partition that has them derives the index at each commit, so no
/// transaction locks or carries its rows.
#pragma once

#include "actors/partition/files/rows.hpp"

namespace dunlin::files {

/// A CLOSE erases the rows of all its ranges in one command, so a file has a limit. An owner whose
/// ranges do not fit is listed in `rows::unindexed_lock`.
inline constexpr std::uint32_t indexed_ranges_max = 32'768;

/// Returns null if none of the locks conflicts.
const Range* obstacle_in(const State& locks, const Range& wanted);

/// The lock states of one file. It reads them one by one if the file has no index, as happens until
/// they first change under release 22.
class file_locks {
public:
  file_locks(const view& in, std::uint64_t inode);

  /// Returns the states that only a look at each can judge. The first call reads them.
  const std::vector<State>& unindexed() const;
  std::size_t owners() const;
  /// An owner has one state for each open under which it has locked.
  std::vector<State> of_owner(std::uint64_t client, const std::string& owner) const;
  /// Returns the state of another owner that keeps this one out of the range.
  std::optional<State> in_the_way(std::uint64_t client, const std::string& owner,
                                  const Range& wanted) const;

private:
  const view& in_;
  std::uint64_t inode_;
  std::optional<LockCount> count_;
  mutable std::optional<std::vector<State>> unindexed_;
};

std::vector<State> locks_of_open(const transaction& tx, const State& open);

/// Adds the rows of the index to the changes of one shard.
void index_locks(const machine::module_reader& shard, machine::row_changes& changes);

}  // namespace dunlin::files
