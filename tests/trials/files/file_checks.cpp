#include "tests/trials/files/file_checks.hpp"

#include "actors/partition/files/graph.hpp"
#include "messages/cluster_map.hpp"
#include "runtime/files/crowding.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

namespace {

class tree_examination {
public:
  tree_examination(const partition_rows& rows, const std::string& bucket_id,
                   std::vector<std::string>& wrong)
      : wrong_(wrong) {
    for (const auto& [where, stored] : rows.tables)
      for (const auto& [key, value] : stored)
        if (((where >= files::tables::inodes && where <= files::tables::tasks) ||
             where == files::tables::lock_index) &&
            key.starts_with(keys::bucket(bucket_id))) {
          const auto tail = keys::read_tail(key).value();
          rows_[{where, std::string(tail.rest), files::shard_with_key(tail.key)}] =
              machine::context::parse<v1::ModuleRecord>(value).payload();
        }
    check_lock_index();  // it follows a transaction only when that is finished
    for (const auto& kind : {files::rows::decision, files::rows::takeover})
      for (const auto& one : all(kind))
        finish(one.value);
    for (const auto& one : all(files::rows::inode))
      inodes_[one.number()] = one.value;
    for (const auto shard : {0U, 1U})
      for (const auto& one : all(files::rows::chores(shard)))
        chores_.insert(one.number());
  }

  /// The leaves of each graph must cover all hashes once.
  void check_graphs() {
    for (const auto& one : all(files::rows::leaf))
      leaves_[one.number()] = one.value;
    std::map<std::uint64_t, std::map<std::uint64_t, std::uint64_t>> spans;
    for (const auto& one : all(files::rows::array)) {
      const files::graph_array array(one.number(), one.number(1) % 16, one.number(1));
      if (array.level == 0) sorted_below_[one.number()] = one.value.sorted_below();
      for (auto hash = array.first; const auto named : one.value.leaves()) {
        for (auto id = named; id != 0; id = leaves_[id].heir()) {
          directories_[id] = one.number();
          spans[one.number()][leaves_[id].first()] = leaves_[id].last();
        }
        expect(named == 0 || (hash <= leaves_[named].last() &&
                              (leaves_[named].first() <= hash || leaves_[named].heir() != 0)),
               "has an array that names a wrong leaf", one.number());
        hash += array.width();
      }
    }
    for (const auto& [directory, own] : spans) {
      std::uint64_t next = 0;
      for (const auto& [first, last] : own)
        expect(first == std::exchange(next, last + 1), "has leaves with a gap or an overlap",
               directory);
      expect(next == files::last_hash + 1 && inodes_.contains(directory), "has a broken graph",
             directory);
      leaves_.try_emplace(directory);
      directories_[directory] = directory;
    }
    if (directories_.size() != leaves_.size()) wrong_.emplace_back("a leaf is in no graph");
  }

  std::vector<std::string> describe() const {
    std::set<std::string> lines;
    for (const auto& one : all(files::rows::by_cookie)) {
      auto file = inode(one.value.number());
      file.clear_quota();           // the janitor may still be passing it on
      if (one.value.directory()) {  // a finish after the restore sets these anew
        file.clear_change();
        file.clear_mtime();
        file.clear_ctime();
      }
      lines.insert(fmt::format("{}/{} {}", directory_of(one.number()), one.value.name(),
                               file.ShortDebugString()));
    }
    const auto add = [&](const auto& kind) {
      for (const auto& one : all(kind))
        if (inode(one.number()).links() > 0) lines.insert(one.rest + one.value.ShortDebugString());
    };
    add(files::rows::cell);
    add(files::rows::object);
    return {lines.begin(), lines.end()};
  }

  void check_tree() {
    std::map<std::uint64_t, std::uint32_t> links{{files::root_inode, 1}};
    std::set<std::string> by_cookie, by_name;
    for (const auto& one : all(files::rows::by_name))
      by_name.insert(one.rest + one.value.SerializeAsString());
    for (const auto& one : all(files::rows::by_cookie)) {
      const auto& entry = one.value;
      const auto directory = directory_of(one.number());
      const auto names = one.number(1) < sorted_below_[directory] ? directory : one.number();
      by_cookie.insert(keys::number(names) + entry.name() + (entry.directory() ? "/" : "") +
                       entry.SerializeAsString());
      if (const auto leaf = leaves_.find(one.number()); leaf != leaves_.end())
        expect(leaf->second.first() <= one.number(1) && one.number(1) <= leaf->second.last(),
               "has an entry in a wrong leaf", directory);
      ++links[entry.number()];
      expect(inode(entry.number()).number() != 0, "has a name but no row", entry.number());
      expect(reaches_root(directory), "has entries but is not in the tree", directory);
      if (!entry.directory()) continue;
      ++links[directory];
      expect(inode(entry.number()).parent() == directory, "has another parent", entry.number());
    }
    if (by_cookie != by_name) wrong_.emplace_back("the two orders of entries differ");
    for (const auto& [number, file] : inodes_) {
      const auto dot = file.type() == files::DIRECTORY ? 1U : 0U;
      expect(file.links() == links[number] + dot, "has a wrong link count", number);
      expect(file.links() > 0 || chores_.contains(number), "would never be freed", number);
    }
  }

  void check_contents() {
    std::map<std::uint64_t, std::uint32_t> used, counted;
    for (const auto& cell : all(files::rows::cell)) {
      const auto number = cell.number();
      expect(cell.value.slices_size() <= static_cast<int>(files::cell_slices_max),
             "has too many patches", number);
      for (const auto& slice : cell.value.slices()) {
        ++used[slice.segment()];
        const auto end = cell.number(1) * files::cell_bytes + slice.offset() + slice.length();
        expect(end <= inode(number).size() || chores_.contains(number), "has bytes beyond its size",
               number);
      }
    }
    for (const auto& one : all(files::rows::segment))
      if (one.value.slices() > 0)  // check_snapshot_rows() accounts for the others
        counted[one.number()] += one.value.slices();
    if (used != counted) wrong_.emplace_back("segments and slices do not match");
  }

  void check_locks() {
    const auto states = all(files::rows::state);
    for (const auto& one : states) {
      const auto number = one.value.inode();
      const auto is = one.value.delegation();
      if (is == files::State::REVOKED) continue;
      expect(inodes_.contains(number), "was freed while it is open", number);
      expect(is == files::State::NO_DELEGATION ||
                 inode(number).delegations() != files::Inode::UNDELEGATED,
             "has a delegation that no change would recall", number);
      for (const auto& other : states)
        if (other.value.inode() == number && other.value.client() < one.value.client())
          expect(!collide(one.value, other.value), "has conflicting locks", number);
    }
  }

private:
  template <class Value>
  std::vector<files::scanned<Value>> all(const files::row<Value>& kind) const {
    std::vector<files::scanned<Value>> found;
    for (auto one = rows_.lower_bound({kind.where, kind.suffix, 0}); one != rows_.end(); ++one) {
      const auto& [where, suffix, shard] = one->first;
      if (where != kind.where || !suffix.starts_with(kind.suffix)) break;
      found.push_back(
          {suffix.substr(kind.suffix.size()), machine::context::parse<Value>(one->second)});
    }
    return found;
  }

  /// The index must name each state of its file, and its blocks must cover exactly their ranges.
  void check_lock_index() {
    namespace rows = files::rows;
    std::map<std::uint64_t, files::LockCount> counts;
    for (const auto& one : all(rows::lock_count))
      counts[one.number()];
    std::set<std::string> expected, stored;
    for (const auto& kind : {rows::lock_of_open, rows::lock_of_owner, rows::unindexed_lock})
      for (const auto& one : all(kind))
        stored.insert(kind.suffix + one.rest);
    auto covered = ranges_of_blocks();
    for (const auto& one : all(rows::state)) {
      const auto& locks = one.value;
      const auto file = locks.inode(), client = locks.client(), number = locks.number();
      if (locks.open() == 0 || !counts.contains(file)) continue;
      auto& count = counts[file];
      count.set_owners(count.owners() + 1);
      expected.insert((rows::lock_of_open / file / locks.open() / number).suffix);
      expected.insert(
          (rows::lock_of_owner / file / client / files::cookie_of(locks.owner()) / number).suffix);
      if (stored.erase((rows::unindexed_lock / file / client / number).suffix) > 0) continue;
      count.set_ranges(count.ranges() + locks.ranges_size());
      for (const auto& range : locks.ranges())
        expect(covered.erase(
                   {file, client, number, range.exclusive(), range.first(), range.last()}) > 0,
               "has a lock that its index lacks", file);
    }
    if (!covered.empty()) wrong_.emplace_back("the index of locks has a range that nobody holds");
    if (expected != stored) wrong_.emplace_back("the index of locks names the wrong states");
    for (const auto& one : all(rows::lock_count))
      expect(one.value.owners() > 0 &&
                 one.value.SerializeAsString() == counts[one.number()].SerializeAsString(),
             "has a wrong count of locks", one.number());
  }

  /// The inode, the client, the state, whether it is exclusive, and the first and last offsets.
  using held_range =
      std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, bool, std::uint64_t, std::uint64_t>;

  std::set<held_range> ranges_of_blocks() const {
    std::set<held_range> blocks, joined;
    for (const auto& one : all(files::rows::locked_block)) {
      const auto kind = static_cast<unsigned char>(one.rest.at(8));
      const files::scanned<files::Nothing> block{one.rest.substr(9), {}};
      blocks.emplace(one.number(), block.number(1), block.number(2), kind < 64, block.number(),
                     block.number() + ((1ULL << kind % 64) - 1));
    }
    for (auto block : blocks) {
      if (!joined.empty()) {
        const auto longer = *joined.rbegin();
        const auto has_gap = std::get<4>(block) > std::get<5>(longer) &&
                             std::get<4>(block) - 1 > std::get<5>(longer);
        const auto holder = [](const held_range& of) {
          return std::tuple(std::get<0>(of), std::get<1>(of), std::get<2>(of), std::get<3>(of));
        };
        if (holder(longer) == holder(block) && !has_gap) {
          joined.erase(longer);
          std::get<4>(block) = std::get<4>(longer);
          std::get<5>(block) = std::max(std::get<5>(block), std::get<5>(longer));
        }
      }
      joined.insert(block);
    }
    return joined;
  }

  void finish(const files::Decision& decision) {
    for (const auto& member : decision.members()) {
      if (rows_.erase({files::tables::intents, decision.id(), member.shard()}) == 0) continue;
      for (const auto& one : member.writes()) {
        const std::tuple at(static_cast<table>(one.table()), one.suffix(), member.shard());
        rows_.erase(at);
        if (one.has_payload()) rows_[at] = one.payload();
      }
      for (const auto& one : member.counts()) {
        auto& stored =
            rows_[{files::tables::inodes, keys::number(one.directory()), member.shard()}];
        auto directory = machine::context::parse<files::Inode>(stored);
        directory.set_type(files::DIRECTORY);
        directory.set_links((stored.empty() ? 2 : directory.links()) + one.links());
        stored = directory.SerializeAsString();
      }
    }
  }

  std::uint64_t directory_of(std::uint64_t leaf) const {
    return directories_.contains(leaf) ? directories_.at(leaf) : leaf;
  }

  const files::Inode& inode(std::uint64_t number) const {
    return inodes_.contains(number) ? inodes_.at(number) : files::Inode::default_instance();
  }

  bool reaches_root(std::uint64_t number) const {
    for (auto steps = inodes_.size(); steps > 0 && number != files::root_inode; --steps)
      number = inode(number).parent();
    return number == files::root_inode;
  }

  static bool collide(const files::State& one, const files::State& other) {
    for (const auto& a : one.ranges())
      for (const auto& b : other.ranges())
        if (std::max(a.first(), b.first()) <= std::min(a.last(), b.last()) &&
            (a.exclusive() || b.exclusive()))
          return true;
    return false;
  }

  void expect(bool condition, const char* otherwise, std::uint64_t number) {
    if (!condition) wrong_.push_back(fmt::format("inode {} {}", number, otherwise));
  }

  std::map<std::tuple<table, std::string, std::uint32_t>, std::string> rows_;  // with their shards
  std::map<std::uint64_t, files::Leaf> leaves_;
  std::map<std::uint64_t, std::uint64_t> directories_;   // by leaf
  std::map<std::uint64_t, std::uint64_t> sorted_below_;  // by directory
  std::vector<std::string>& wrong_;
  std::map<std::uint64_t, files::Inode> inodes_;
  std::set<std::uint64_t> chores_;
};

bool has_whole_tree(const partition_rows& rows, const std::string& bucket_id) {
  if (!rows.of(table::meta).contains("state")) return true;
  const auto ranges =
      machine::context::parse<v1::PartitionState>(rows.of(table::meta).at("state")).ranges();
  const auto has = [&](std::uint32_t shard) {
    return maps::contains(ranges.own(), spot::of(bucket_id, files::shard_key(shard)));
  };
  return !ranges.has_own() || (has(0) && has(files::shard_count - 1));
}

}  // namespace

void join_rows(partition_rows& all, partition_rows more) {
  for (auto& [where, rows] : more.tables)
    if (where != table::meta) all.tables[where].merge(rows);
}

std::vector<std::string> describe_files(const partition_rows& rows, const std::string& bucket_id) {
  std::vector<std::string> ignored;
  tree_examination tree(rows, bucket_id, ignored);
  tree.check_graphs();
  return tree.describe();
}

std::vector<std::string> check_files(const partition_rows& rows, const std::string& bucket_id) {
  std::set<std::string> buckets;
  for (const auto& [key, value] : rows.of(files::tables::inodes))
    buckets.insert(key.substr(8, keys::id_bytes));
  std::vector<std::string> wrong;
  for (const auto& id : buckets) {
    if (!bucket_id.empty() && id != bucket_id) continue;
    tree_examination tree(rows, id, wrong);
    if (has_whole_tree(rows, id)) {
      tree.check_graphs();
      tree.check_tree();
    }
    tree.check_contents();
    tree.check_locks();
  }
  return wrong;
}

}  // namespace dunlin::testkit
