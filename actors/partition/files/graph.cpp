#include "actors/partition/files/graph.hpp"

#include "runtime/observe/planted.hpp"

namespace dunlin::files {

namespace {

bool load_array(const view& in, graph_array& array) {
  auto found = in.get(array.at);
  if (found) array.value = std::move(*found);
  return std::cmp_equal(array.value.leaves_size(), array_elements);
}

/// A leaf that was read later than the root may have given names to the directory in between.
leaf_span checked_leaf(const view& in, const graph_array& root, std::uint64_t id,
                       std::uint64_t hash) {
  auto leaf = in.get(rows::leaf / id);
  if (leaf && hash < leaf->first() && leaf->heir() != 0) {
    id = leaf->heir();
    leaf = in.get(rows::leaf / id);
  }
  in.require_consistent(leaf && hash <= leaf->last() &&
                        (leaf->sorted_below() <= root.value.sorted_below() ||
                         planted<"listing_misses_moved_names">()) &&
                        (leaf->first() <= hash || planted(bug::leaf_interval_unchecked)));
  return {id, leaf->last()};
}

/// Visits all leaves. After it has missed the rows of one, it still tries the others.
void each_leaf(const view& in, std::uint64_t directory,
               const std::function<void(std::uint64_t)>& visit) {
  gathering all;
  auto path = arrays_to(in, directory, 0);
  if (path.empty()) return visit(directory);
  for (std::uint64_t hash = 0; hash <= last_hash;) {
    if (hash % path.front().width() == 0) path = arrays_to(in, directory, hash);
    const auto& [level, first, at, array] = path.back();
    auto index = path.back().index_of(hash);
    const auto id = array.leaves(index);
    while (index < array.leaves_size() && array.leaves(index) == id)
      ++index;
    const auto end = first + index * path.back().width();
    all.attempt([&] {
      while (hash < end) {  // a leaf in the middle of a split has two parts
        const auto leaf = checked_leaf(in, path.front(), id, hash);
        visit(leaf.id);
        hash = leaf.last + 1;
      }
    });
    hash = end;
  }
  all.finish();
}

}  // namespace

graph_array::graph_array(std::uint64_t directory, std::uint32_t level, std::uint64_t hash)
    : level(level),
      first(hash - hash % (width() * array_elements)),
      at(rows::array / directory / (first + level)) {}

std::vector<graph_array> arrays_to(const view& in, std::uint64_t directory, std::uint64_t hash) {
  std::vector<graph_array> path;
  for (std::uint32_t level = 0;; ++level) {
    graph_array array(directory, level, hash);
    const auto exists = load_array(in, array);
    in.require_consistent(level == 0 || (exists && level < array_levels));
    if (exists) path.push_back(array);
    if (!exists || array.value.leaves(array.index_of(hash)) != 0) return path;
  }
}

leaf_span leaf_at(const view& in, std::uint64_t directory, std::uint64_t hash) {
  const auto path = arrays_to(in, directory, hash);
  if (path.empty()) return {directory, last_hash, true};
  const auto id = path.back().value.leaves(path.back().index_of(hash));
  auto leaf = checked_leaf(in, path.front(), id, hash);
  if (hash < path.front().value.sorted_below()) leaf.names = directory;
  return leaf;
}

bool is_empty(const view& in, std::uint64_t directory, std::uint64_t hash) {
  if (hash > 0 && in.has_any(rows::by_cookie / leaf_at(in, directory, hash).id)) return false;
  for (hash = 0; hash <= last_hash;) {
    const auto leaf = leaf_at(in, directory, hash);
    if (in.has_any(rows::by_cookie / leaf.id)) return false;
    hash = leaf.last + 1;
  }
  return true;
}

void erase_graph(transaction& tx, std::uint64_t directory) {
  const auto arrays = tx.scan(rows::array / directory, batch_rows);
  std::vector<std::uint64_t> leaves;
  if (!arrays.empty()) each_leaf(tx, directory, [&](std::uint64_t id) { leaves.push_back(id); });
  for (const auto id : leaves) {
    tx.erase(rows::leaf / id);
    tx.erase(rows::split / id);
  }
  for (const auto& one : arrays)
    tx.erase(rows::array / directory / one.rest);
}

std::string sorted_name(const Entry& entry) {
  const auto has_slash = entry.directory() && !planted(bug::directory_sorted_without_slash);
  return has_slash ? entry.name() + "/" : entry.name();
}

name_cursor::name_cursor(const view& in, std::uint64_t directory, const std::string& from)
    : in_(in) {
  const auto root = in.get(graph_array(directory, 0, 0).at);
  const auto sorted_below = root ? root->sorted_below() : 0;
  const auto arrays =
      sorted_below > last_hash ? 0 : in.scan(rows::array / directory, batch_rows).size();
  // The first batches of all leaves must fit into one message, even with the longest names.
  batch_ = arrays == 0 ? (in.source().here().is_whole() ? 32 : 128) : 3 + 32 / arrays;
  const auto directory_has_names = arrays == 0 || sorted_below > 0;
  if (directory_has_names) load(directory, from);
  if (arrays == 0) return;
  each_leaf(in, directory, [&](std::uint64_t leaf) {
    if (leaf != directory || !directory_has_names) load(leaf, from);
  });
}

void name_cursor::load(std::uint64_t leaf, const std::string& from) {
  auto some = in_.scan(rows::by_name / leaf, batch_, from);
  for (auto& one : some)
    ahead_[one.rest].entry = std::move(one.value);
  if (some.size() == batch_) ahead_[some.back().rest].ends_batch_of.push_back(leaf);
}

std::optional<Entry> name_cursor::next() {
  if (last_)
    for (const auto leaf : std::exchange(last_.mapped().ends_batch_of, {}))
      load(leaf, last_.key() + '\0');
  if (ahead_.empty()) return std::nullopt;
  last_ = ahead_.extract(ahead_.begin());
  return std::move(last_.mapped().entry);
}

}  // namespace dunlin::files
