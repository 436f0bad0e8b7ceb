// The splits and joins of a directory's graph, and the move of its names from the leaves to the
// directory. Each step is an ordinary transaction.
#include "actors/partition/files/graph.hpp"
#include "actors/partition/files/moved_keys.hpp"
#include "actors/partition/files/quotas.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

/// A decision must hold the rows of one step.
constexpr std::size_t moved_entries_max = 256, moved_bytes_max = 48U << 10U;

std::size_t moved_bytes(const Entry& entry) { return 128 + 4 * entry.name().size(); }

class reshaper {
public:
  reshaper(transaction& tx, const Chore& wish)
      : tx_(tx), wish_(wish), path_(arrays_to(tx, wish.inode(), wish.hash())), id_(wish.inode()) {
    leaf_.set_last(last_hash);
    if (path_.empty()) return;
    id_ = parent().value.leaves(parent().index_of(wish.hash()));
    leaf_ = stored_leaf(id_);
  }

  void take_step() {
    if (leaf_.heir() != 0) return move_entries(stored_leaf(leaf_.heir()));
    if (wish_.kind() == Chore::SPLIT) return split();
    if (path_.empty()) return;
    if (elements() == array_elements) return drop_array();
    if (!tx_.has_any(rows::by_cookie / id_)) join_neighbour();
  }

private:
  graph_array& parent() { return path_.back(); }
  std::uint64_t elements() { return (leaf_.last() - leaf_.first()) / parent().width() + 1; }

  Leaf stored_leaf(std::uint64_t id) const {
    const auto found = tx_.get(rows::leaf / id);
    tx_.require_consistent(found.has_value());
    return *found;
  }

  void point_to(std::uint64_t id, const Leaf& hashes) {
    for (auto index = parent().index_of(hashes.first()); index <= parent().index_of(hashes.last());
         ++index)
      parent().value.set_leaves(index, id);
    tx_.put(parent().at, parent().value);
  }

  /// Hashes are spread evenly, so the first entries show how many there are.
  bool is_overfull() const {
    const auto limit = tx_.tuning().leaf_entries();
    const auto some = tx_.scan(rows::by_cookie / id_, moved_entries_max);
    if (limit == 0) return false;
    if (some.size() < moved_entries_max) return some.size() > limit;
    const auto mean_gap = (some.back().number() - leaf_.first()) / some.size() + 1;
    return (leaf_.last() - leaf_.first()) / mean_gap > limit;
  }

  void split() {
    const auto needs_root = path_.empty();
    const auto needs_array = needs_root || elements() == 1;
    if ((needs_array && path_.size() == array_levels) || !is_overfull()) return;
    if (needs_array) {
      DUNLIN_REACHED("files.array_added");
      if (!needs_root) point_to(0, leaf_);
      path_.emplace_back(wish_.inode(), path_.size(), wish_.hash());
      parent().value.mutable_leaves()->Resize(array_elements, 0);
      point_to(id_, leaf_);
    }
    leaf_.set_goal(leaf_.first() + elements() / 2 * parent().width());
    leaf_.set_heir(root_inode + tx_.new_number(tx_.tuning().shard()));
    if (tx_.get(rows::leaf / leaf_.heir()) || tx_.get(rows::inode / leaf_.heir())) throw busy{};
    Leaf heir;
    heir.set_first(leaf_.first());
    move_entries(heir);
    if (needs_root && tx_.has_rules_of_22()) add_reshaping(tx_, Chore::SORT, wish_.inode(), 0);
  }

  /// Returns the lowest hash that the old leaf still owns after this batch.
  std::uint64_t move_batch() {
    const auto some = tx_.scan(rows::by_cookie / id_, moved_entries_max);
    const auto sorted_below = path_.front().value.sorted_below();
    // Other entries than the planned ones may be the first by the time of the decision.
    for (const auto id : {id_, leaf_.heir()}) {
      tx_.source().claim(rows::by_cookie / id);
      if (sorted_below < leaf_.goal()) tx_.source().claim(rows::by_name / id);
    }
    std::size_t bytes = 0, count = 0;
    for (const auto& one : some) {
      bytes += moved_bytes(one.value);
      if (one.number() >= leaf_.goal()) break;
      if (bytes > moved_bytes_max || ++count == moved_entries_max) return one.number();
      tx_.erase(rows::by_cookie / id_ / one.rest);
      tx_.put(rows::by_cookie / leaf_.heir() / one.rest, one.value);
      if (one.number() < sorted_below) continue;
      tx_.erase(rows::by_name / id_ / sorted_name(one.value));
      tx_.put(rows::by_name / leaf_.heir() / sorted_name(one.value), one.value);
    }
    return leaf_.goal();
  }

  void move_entries(Leaf heir) {
    leaf_.set_first(move_batch());
    heir.set_last(leaf_.first() - 1);
    tx_.put(rows::leaf / leaf_.heir(), heir);
    add_reshaping(tx_, wish_.kind(), wish_.inode(), leaf_.last());
    if (leaf_.first() < leaf_.goal()) {
      tx_.put(rows::split / id_, tx_.chores.back());
    } else {
      DUNLIN_REACHED("files.leaf_split");
      tx_.erase(rows::split / id_);
      point_to(leaf_.heir(), heir);
      leaf_.clear_heir();
      leaf_.clear_goal();
      add_reshaping(tx_, wish_.kind(), wish_.inode(), heir.first());
    }
    tx_.put(rows::leaf / id_, leaf_);
  }

  void drop_array() {
    // Without a root array, the entries would have to be under the directory's number.
    if (path_.size() == 1 && id_ != wish_.inode() && tx_.has_any(rows::by_cookie / id_)) return;
    DUNLIN_REACHED("files.array_dropped");
    tx_.erase(parent().at);
    path_.pop_back();
    if (path_.empty()) return tx_.erase(rows::leaf / id_);
    point_to(id_, leaf_);
    tx_.chores.push_back(wish_);
  }

  void join_neighbour() {
    for (const auto index :
         {parent().index_of(leaf_.first()) - 1, parent().index_of(leaf_.last()) + 1}) {
      const auto is_inside = index >= 0 && index < parent().value.leaves_size();
      const auto other = is_inside ? parent().value.leaves(index) : 0;
      if (other == 0) continue;
      auto joined = stored_leaf(other);
      if (joined.heir() != 0) continue;
      DUNLIN_REACHED("files.leaves_joined");
      joined.set_first(std::min(joined.first(), leaf_.first()));
      joined.set_last(std::max(joined.last(), leaf_.last()));
      tx_.put(rows::leaf / other, joined);
      tx_.erase(rows::leaf / id_);
      point_to(other, joined);
      return tx_.chores.push_back(wish_);
    }
  }

  transaction& tx_;
  const Chore& wish_;
  std::vector<graph_array> path_;
  std::uint64_t id_;
  Leaf leaf_;
};

/// Gives the directory a batch of the leaf's names. Returns the first hash that is left.
std::uint64_t take_names(transaction& tx, std::uint64_t directory, const leaf_span& from,
                         std::uint64_t hash) {
  const auto some = tx.scan(rows::by_cookie / from.id, moved_entries_max, keys::number(hash));
  // Other entries than the planned ones may be the first by the time of the decision.
  for (const auto id : {from.id, directory})
    tx.source().claim(rows::by_name / id);
  std::size_t bytes = 0, count = 0;
  for (const auto& one : some) {
    bytes += moved_bytes(one.value);
    if (bytes > moved_bytes_max || ++count == moved_entries_max) return one.number();
    tx.erase(rows::by_name / from.id / sorted_name(one.value));
    tx.put(rows::by_name / directory / sorted_name(one.value), one.value);
  }
  return from.last + 1;
}

void sort_names(transaction& tx, const Chore& wish) {
  if (!wish.all_agreed()) return;
  const auto directory = wish.inode();
  const auto at = graph_array(directory, 0, 0).at;
  auto root = tx.get(at);
  if (!root || root->sorted_below() > last_hash) return;
  const auto from = leaf_at(tx, directory, root->sorted_below());
  if (from.id == directory) {
    root->set_sorted_below(from.last + 1);
  } else {
    root->set_sorted_below(take_names(tx, directory, from, root->sorted_below()));
    auto leaf = tx.get(rows::leaf / from.id).value();
    leaf.set_sorted_below(root->sorted_below());
    tx.put(rows::leaf / from.id, leaf);
  }
  tx.put(at, *root);
  if (root->sorted_below() <= last_hash)
    tx.chores.push_back(wish);
  else
    DUNLIN_REACHED("files.names_sorted");
}

}  // namespace

void reshape(transaction& tx, const Chore& wish) {
  require(wish.hash() <= last_hash, ERR_INVAL);
  if (wish.kind() == Chore::MARK) return mark_entries(tx, wish.inode());
  if (wish.kind() == Chore::REPORT_MOVE && tx.has_rules_of_23())
    return report_moved_keys(tx, wish.inode());
  require_directory(tx.inode(wish.inode()));
  if (wish.kind() == Chore::SORT && tx.has_rules_of_22()) return sort_names(tx, wish);
  reshaper(tx, wish).take_step();
}

void add_reshaping(transaction& tx, Chore::Kind kind, std::uint64_t directory, std::uint64_t hash) {
  auto& chore = tx.chores.emplace_back();
  chore.set_kind(kind);
  chore.set_inode(directory);
  chore.set_hash(hash);
}

}  // namespace dunlin::files
