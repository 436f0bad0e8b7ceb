#include "tests/trials/files/file_checks.hpp"

#include "actors/partition/files/rows.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

namespace {

class tree_examination {
public:
  tree_examination(const partition_rows& rows, const std::string& bucket_id,
                   std::vector<std::string>& wrong)
      : rows_(rows), prefix_(machine::module_prefix(bucket_id, files::tree_key)), wrong_(wrong) {
    for (const auto& one : all(files::rows::inode))
      inodes_[one.number()] = one.value;
    for (const auto& one : all(files::rows::chore))
      chores_.insert(one.number());
  }

  void check_tree() {
    std::map<std::uint64_t, std::uint32_t> links{{files::root_inode, 1}};
    std::set<std::string> by_cookie, by_name;
    for (const auto& one : all(files::rows::by_name))
      by_name.insert(one.rest + one.value.SerializeAsString());
    for (const auto& one : all(files::rows::by_cookie)) {
      const auto& entry = one.value;
      by_cookie.insert(keys::number(one.number()) + entry.name() + (entry.directory() ? "/" : "") +
                       entry.SerializeAsString());
      ++links[entry.number()];
      expect(inode(entry.number()).number() != 0, "has a name but no row", entry.number());
      expect(reaches_root(one.number()), "has entries but is not in the tree", one.number());
      if (!entry.directory()) continue;
      ++links[one.number()];
      expect(inode(entry.number()).parent() == one.number(), "has another parent", entry.number());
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
      expect(cell.value.slices_size() <= 33, "has too many patches", number);
      for (const auto& slice : cell.value.slices()) {
        ++used[slice.segment()];
        const auto end = cell.number(1) * files::cell_bytes + slice.offset() + slice.length();
        expect(end <= inode(number).size() || chores_.contains(number), "has bytes beyond its size",
               number);
      }
    }
    for (const auto& one : all(files::rows::segment))
      counted[one.number()] = one.value.slices();
    if (used != counted) wrong_.emplace_back("segments and slices do not match");
  }

  void check_locks() {
    const auto states = all(files::rows::state);
    for (const auto& one : states) {
      const auto number = one.value.inode();
      expect(inodes_.contains(number), "was freed while it is open", number);
      for (const auto& other : states)
        if (other.value.inode() == number && other.value.client() < one.value.client())
          expect(!collide(one.value, other.value), "has conflicting locks", number);
    }
  }

private:
  template <class Value>
  std::vector<files::scanned<Value>> all(const files::row<Value>& kind) const {
    using machine::context;
    const auto start = prefix_ + kind.suffix;
    std::vector<files::scanned<Value>> found;
    for (const auto& [key, value] : rows_.of(kind.where))
      if (key.starts_with(start))
        found.push_back({key.substr(start.size()),
                         context::parse<Value>(context::parse<v1::ModuleRecord>(value).payload())});
    return found;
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

  const partition_rows& rows_;
  std::string prefix_;
  std::vector<std::string>& wrong_;
  std::map<std::uint64_t, files::Inode> inodes_;
  std::set<std::uint64_t> chores_;
};

}  // namespace

std::vector<std::string> check_files(const partition_rows& rows, const std::string& bucket_id) {
  std::set<std::string> buckets;
  for (const auto& [key, value] : rows.of(files::tables::inodes))
    buckets.insert(key.substr(8, keys::id_bytes));
  std::vector<std::string> wrong;
  for (const auto& id : buckets) {
    if (!bucket_id.empty() && id != bucket_id) continue;
    tree_examination tree(rows, id, wrong);
    tree.check_tree();
    tree.check_contents();
    tree.check_locks();
  }
  return wrong;
}

}  // namespace dunlin::testkit
