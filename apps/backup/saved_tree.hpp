/// SAVED TREE: reads the directories and files of a file bucket out of a backup. It keeps only a
/// bounded part of the rows in memory. Thread safe. Its functions throw `damage`.
#pragma once

#include "actors/partition/files/rows.hpp"
#include "apps/backup/archive.hpp"

#include <mutex>

namespace dunlin::backup {

class saved_tree {
public:
  /// Reads all rows of the bucket once. It calls `meanwhile` often, also during a walk.
  saved_tree(const archive& from, const v1::SavedBucket& bucket, std::function<void()> meanwhile);

  /// Visits each directory before its entries. A path has no slash at either end. The visitor
  /// returns whether it wants the entries of a directory.
  void walk(const std::function<bool(const std::string& path, const files::Entry&)>& visit) const;

  files::Inode inode(std::uint64_t number) const;
  template <class Value>
  std::optional<Value> get(const files::row<Value>& at) const {
    const auto found = scan(at);
    if (found.empty()) return std::nullopt;
    return payload_in<Value>(found.begin()->second);
  }

  /// Returns false if the cluster had lost some bytes of the file before the backup.
  bool is_whole(const files::Inode& file) const;
  /// Consecutive bytes of a file, as they are stored.
  struct stretch {
    std::uint64_t offset = 0;
    std::string bytes;
    files::Cipher cipher{};  ///< of the first byte; empty for plain text
    bool has_pages = false;
  };
  /// Passes the bytes of a file in order, at most one cell at a time, and passes over holes.
  void read(const files::Inode& file, const std::function<void(const stretch&)>& take) const;

private:
  using row_name = std::tuple<std::uint32_t, std::string, std::string>;  ///< table, key and suffix
  using found_rows = std::map<std::string, v1::SavedVersion>;  ///< by what follows the prefix

  template <class Value>
  static Value payload_in(const v1::SavedVersion& saved) {
    Value value;
    if (!value.ParseFromString(saved.row().record().payload()))
      throw damage{"a row of a file bucket in the archive cannot be understood"};
    return value;
  }
  static row_name name_of(const v1::SavedVersion& saved);

  void finish_transaction(const files::Decision& decided);
  std::shared_ptr<const v1::SavedRows> load(const std::string& name) const;
  found_rows scan(const files::address& prefix) const;
  std::map<std::string, files::Entry> entries(std::uint64_t directory) const;
  std::map<std::uint64_t, files::Cell> cells(const files::Inode& file) const;

  const archive& from_;
  std::function<void()> meanwhile_;
  std::map<row_name, std::string> index_;  ///< the archive's files, by their last row
  /// What committed transactions had still to write. No payload: the row is erased.
  std::map<row_name, std::optional<std::string>> unfinished_;
  mutable std::mutex guard_;
  mutable std::map<std::string, std::shared_ptr<const v1::SavedRows>> cache_;
  mutable std::size_t cached_bytes_ = 0;
};

}  // namespace dunlin::backup
