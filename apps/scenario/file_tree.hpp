/// FILE TREE: the names and contents that a file bucket must have after some calls, for the verdict
/// on a scenario. A search can undo any change cheaply. It knows no rights and no locks.
///
/// S3 creates and removes directories on its way, in steps of their own. Such a directory is
/// *implied*: while it holds no file, it may be there or not.
#pragma once

#include "apps/scenario/file_call.hpp"

#include <map>
#include <set>
#include <span>
#include <tuple>

namespace dunlin::scenario {

class file_tree {
public:
  /// `implied` has the names that some key uses for a directory. It and all calls outlive the tree.
  explicit file_tree(const std::set<std::string_view>& implied) : implied_{implied} {}

  /// Returns whether the call can have its answer now, and carries it out. After false, the caller
  /// must undo it. Each call has its own `number`. A listing must find the names `listed`.
  bool apply(const file_call& call, std::size_t number, std::span<const std::string_view> listed);

  std::size_t mark() const { return journal_.size(); }
  void undo_to(std::size_t mark);
  /// Is equal for equal trees.
  std::uint64_t hash() const { return hash_; }

private:
  /// The lowest bit is set in the id of a file.
  using id = std::uint64_t;
  enum class part : std::uint8_t { entry, handle, implied, size, piece };
  /// The part, the file or directory, an offset and a name.
  using key = std::tuple<part, id, std::uint64_t, std::string_view>;
  struct cell {
    std::uint64_t number = 0;
    std::string_view bytes{};
  };

  std::optional<cell> exchange(const key& at, const std::optional<cell>& next);
  void set(const key& at, const std::optional<cell>& next);
  std::optional<std::uint64_t> number_at(const key& at) const;

  id new_id(bool is_file) { return (++next_id_ << 1U) | (is_file ? 1U : 0U); }
  std::optional<id> entry(id directory, std::string_view name) const;
  void set_entry(id directory, std::string_view name, std::optional<id> child);
  id imply(id directory, std::string_view name);
  std::optional<id> entry_or_implied(id directory, std::string_view name);
  auto children_of(id directory) const;
  bool may_be_empty(id directory) const;
  bool is_hollow(id directory) const;
  bool is_within(id inner, id outer) const;
  bool may_be_absent(id directory, std::string_view name) const;
  bool bind(const std::string& handle, id to);

  std::uint64_t size_of(id file) const;
  void clear_range(id file, std::uint64_t from, std::uint64_t until);
  void write(id file, std::uint64_t offset, std::string_view bytes);
  std::string md5_of(id file, std::uint64_t offset, std::uint64_t length) const;
  bool has_md5(id file, const std::string& md5) const;

  bool apply_to_file(const file_call& call, id file);
  bool apply_to_name(const file_call& call, id directory);
  bool move_or_link(const file_call& call, id from);
  bool shows(const file_call& call, id directory, std::span<const std::string_view> listed) const;
  bool apply_to_key(const file_call& call);

  const std::set<std::string_view>& implied_;
  std::map<key, cell> cells_;
  std::vector<std::pair<key, std::optional<cell>>> journal_;
  std::uint64_t hash_ = 0;
  id next_id_ = 0;
};

/// Spreads the bits of a number, so that the XOR of such results stands for a set.
inline std::uint64_t scattered(std::uint64_t number) {
  number = (number + 0x9e3779b97f4a7c15ULL) * 0xbf58476d1ce4e5b9ULL;
  number = (number ^ (number >> 29U)) * 0x94d049bb133111ebULL;
  return number ^ (number >> 32U);
}

}  // namespace dunlin::scenario
