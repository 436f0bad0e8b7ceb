/// FILE TREE: inodes and directory entries, as both NFS and S3 change them. It keeps link counts
/// and times right, and leaves permissions to its callers.
#pragma once

#include "actors/partition/files/graph.hpp"

namespace dunlin::files {

std::optional<Entry> find_entry(const view& in, std::uint64_t directory, std::string_view name);
/// A new file lies beside its entry.
std::uint32_t shard_of_entry(const view& in, std::uint64_t directory, std::string_view name);

/// Returns an inode that is not stored yet.
Inode new_inode(transaction& tx, Type type, std::uint32_t shard);
/// Returns a draft as a file for add_entry().
Inode take_draft(transaction& tx, std::uint64_t number);

/// Stores the file under a name that is free, and gives it the directory's quota.
void add_entry(transaction& tx, std::uint64_t directory, const std::string& name, Inode& file);

/// Removes the name, and returns its inode for add_entry(). A name that `is_replaced` comes back
/// in the same transaction.
Inode take_entry(transaction& tx, std::uint64_t directory, const Entry& entry,
                 bool is_replaced = false);

/// Removes the name, and also the file if it has no other name and is not open.
void remove_entry(transaction& tx, std::uint64_t directory, const Entry& entry,
                  bool is_replaced = false);

/// Returns whether tidy() has work to do for an inode that has a chore.
bool is_due(const view& in, std::uint64_t number);

/// Continues a truncation, or frees a file that has no name and no open. Returns whether work is
/// left for another command.
bool tidy(transaction& tx, std::uint64_t number);

}  // namespace dunlin::files
