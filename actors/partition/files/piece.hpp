/// PIECE: the shards of a file bucket that this partition has, with their rows as stored.
#pragma once

#include "actors/partition/machine/module_rows.hpp"
#include "runtime/files/rules.hpp"

namespace dunlin::files {

namespace tables {
inline constexpr table inodes{inode_table}, entries{23}, maps{map_table}, segments{segment_table},
    holds{26}, clients{27}, intents{28}, tasks{task_table};
inline constexpr table snapshots{snapshot_table}, epochs{epoch_table},
    former_rows{former_row_table};
inline constexpr table lock_index{49};
}  // namespace tables

class piece {
public:
  explicit piece(const machine::module_reader& stored);

  bool has(std::uint32_t shard) const { return first_ <= shard && shard < end_; }
  bool is_whole() const { return end_ - first_ == shard_count; }
  Piece described() const;
  /// Returns the shard to which the call was sent.
  std::uint32_t addressed() const { return addressed_; }

  const machine::module_reader& rows(std::uint32_t shard) const;
  /// Replaces the rows of the read by those that it finds now.
  void perform(std::uint32_t shard, Read& read) const;
  std::vector<Intent> intents(std::uint32_t shard) const;
  /// Returns the first shard from this one on that has rows in the table, or the piece's end.
  std::uint32_t next_with_rows(table where, std::uint32_t shard) const;

private:
  const machine::module_reader& stored_;
  std::uint32_t addressed_, first_ = 0, end_ = shard_count;
  mutable std::map<std::uint32_t, machine::module_reader> others_;
};

}  // namespace dunlin::files
