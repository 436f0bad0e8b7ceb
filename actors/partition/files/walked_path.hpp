/// WALKED PATH: finds the file that an S3 key names.
#pragma once

#include "actors/partition/files/operations.hpp"
#include "actors/partition/machine/commands.hpp"

namespace dunlin::files {

/// The part of a key's path that exists. Only its end is locked, so a change may follow a directory
/// that is being renamed, as it does in POSIX. A watched bucket locks all of it.
struct walked_path {
  walked_path(const view& in, const std::string& key)
      : names(components_of(key)), wants_directory(key.ends_with('/')) {
    for (const auto& name : names) {
      const unlocked_reads unlocked(in, !in.is_watched && entries.size() + 1 < names.size());
      auto entry = find_entry(in, directory_of(entries.size()), name);
      if (!entry) break;
      moved_ms = std::max(moved_ms, entry->moved_ms());
      entries.push_back(std::move(*entry));
    }
    if (entries.size() + 1 < names.size())
      in.require_consistent(!find_entry(in, directory_of(entries.size()), names[entries.size()]));
    if (!is_whole() || entries.back().directory() != wants_directory) return;
    file = in.named_inode(entries.back().number());
    object = as_object(in, file);
  }

  bool is_whole() const { return !names.empty() && entries.size() == names.size(); }
  std::uint64_t directory_of(std::size_t position) const {
    return position == 0 ? root_inode : entries[position - 1].number();
  }

  void require_condition(const v1::Precondition& wish) const {
    std::optional<machine::current_object> current;
    if (object) current.emplace().record = *object;
    const auto code = machine::check(wish, current);
    require(code != machine::status::NO_SUCH_KEY, ERR_NOENT);
    require(code == machine::status::OK, ERR_PRECONDITION);
  }

  std::vector<std::string> names;
  bool wants_directory;
  std::vector<Entry> entries;
  std::int64_t moved_ms = 0;  ///< the last rename of one of its directories
  Inode file;
  std::optional<v1::ObjectRecord> object;
};

/// The stored tick says for which contents the ETag and the checksum hold.
inline void store_record(transaction& tx, const Inode& file, v1::ObjectRecord record) {
  record.set_tick(file.content_tick());
  tx.put(rows::object / file.number(), record);
}

}  // namespace dunlin::files
