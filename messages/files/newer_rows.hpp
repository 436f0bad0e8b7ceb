/// NEWER ROWS: the rows of a file bucket that no copy may hand to a partition of an earlier
/// release.
#pragma once

#include "messages/files/protocol.hpp"

namespace dunlin::files {

/// Returns the release that the row needs, or 0 if any release understands it.
inline std::uint32_t release_of_row(std::uint32_t table, std::string_view suffix,
                                    const std::string& payload) {
  // Release 21 would look for the names of such a directory in its leaves. A snapshot's row begins
  // with the table and the suffix of the live one.
  const auto is_array = table == former_row_table
                            ? suffix.starts_with(std::string{static_cast<char>(map_table), 'g'})
                            : table == map_table && suffix.starts_with('g');
  if (LeafArray array; is_array && array.ParseFromString(payload) && array.sorted_below() > 0)
    return release_of_small_operations;
  // Release 20 lacks the tables of snapshots. It would store such an inode without counting it,
  // could not change it, or would ignore its ACL.
  if (table >= snapshot_table && table <= former_row_table) return release_of_shared_files;
  Inode file;
  const auto is_newer =
      table == inode_table && file.ParseFromString(payload) &&
      (file.quota() != 0 || file.has_acl() || file.size() > former_file_bytes_max);
  return is_newer ? release_of_shared_files : 0;
}

}  // namespace dunlin::files
