/// DIRECTORY GRAPH: the hash-directed acyclic graph that leads from a name to the leaf with its
/// entry (F11, docs/decisions/0045). A small directory is one leaf, which has the directory's
/// number.
#pragma once

#include "actors/partition/files/rows.hpp"

namespace dunlin::files {

inline constexpr std::uint32_t array_elements = 16, array_levels = 2;

struct graph_array {
  graph_array(std::uint64_t directory, std::uint32_t level, std::uint64_t hash);

  /// Returns how many hashes each element stands for.
  std::uint64_t width() const { return (last_hash >> (4 * level + 4)) + 1; }
  int index_of(std::uint64_t hash) const {
    return static_cast<int>(hash / width() % array_elements);
  }

  std::uint32_t level;
  std::uint64_t first;
  row<LeafArray> at;
  LeafArray value;
};

/// Returns the arrays from the root down to the one that names a leaf for the hash.
std::vector<graph_array> arrays_to(const view& in, std::uint64_t directory, std::uint64_t hash);

struct leaf_span {
  std::uint64_t id, last;
  bool is_whole_directory = false;
  /// The directory or the leaf, whichever has the name of that hash in `rows::by_name`.
  std::uint64_t names = id;
};
leaf_span leaf_at(const view& in, std::uint64_t directory, std::uint64_t hash);

/// Looks at the leaf of the hash first.
bool is_empty(const view& in, std::uint64_t directory, std::uint64_t hash = 0);
/// The directory must be empty.
void erase_graph(transaction& tx, std::uint64_t directory);

/// Returns the suffix in `rows::by_name`. S3 lists "a.txt" before the keys below "a/".
std::string sorted_name(const Entry& entry);

/// Reads a directory in the order of sorted_name(). It merges the leaves, unless the directory has
/// all the names itself (docs/decisions/0093).
class name_cursor {
public:
  name_cursor(const view& in, std::uint64_t directory, const std::string& from);
  std::optional<Entry> next();

private:
  struct pending {
    Entry entry;
    std::vector<std::uint64_t> ends_batch_of;  ///< leaves that have more entries
  };
  void load(std::uint64_t leaf, const std::string& from);

  const view& in_;
  std::size_t batch_;
  std::map<std::string, pending> ahead_;
  decltype(ahead_)::node_type last_;
};

// reshaping.cpp
/// Takes one step of a split, of a join or of sorting the names, if one is needed.
void reshape(transaction& tx, const Chore& wish);
/// Asks the access node to look at the leaf of the hash.
void add_reshaping(transaction& tx, Chore::Kind kind, std::uint64_t directory, std::uint64_t hash);

}  // namespace dunlin::files
