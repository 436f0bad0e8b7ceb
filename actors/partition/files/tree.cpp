#include "actors/partition/files/tree.hpp"

#include "actors/partition/files/contents.hpp"
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/quotas.hpp"
#include "actors/partition/files/snapshots.hpp"

namespace dunlin::files {

/// A leaf is measured about this often while it grows to its limit.
static constexpr std::uint32_t leaf_samples = 8;
/// This is well below the time for which the pages of an aborted upload stay.
static constexpr std::int64_t draft_life_s = 300;

static bool is_wanted(const view& in, const Inode& file) {
  return file.links() > 0 || in.has_any(rows::open / file.number()) ||
         (file.draft() && std::abs(in.now().seconds() - file.ctime().seconds()) < draft_life_s);
}

std::optional<Entry> find_entry(const view& in, std::uint64_t directory, std::string_view name) {
  const auto hash = cookie_of(name);
  auto entry = in.get(rows::by_cookie / leaf_at(in, directory, hash).id / hash);
  return entry && entry->name() == name ? entry : std::nullopt;
}

std::uint32_t shard_of_entry(const view& in, std::uint64_t directory, std::string_view name) {
  return shard_of(leaf_at(in, directory, cookie_of(name)).id);
}

Inode new_inode(transaction& tx, Type type, std::uint32_t shard) {
  Inode made;
  made.set_number(root_inode + tx.new_number(shard));
  if (tx.get(rows::inode / made.number())) throw busy{};
  made.set_type(type);
  made.set_links(type == DIRECTORY ? 1 : 0);
  *made.mutable_atime() = *made.mutable_mtime() = tx.now();
  if (tx.has_rules_of_23()) *made.mutable_birth() = made.mtime();
  return made;
}

Inode take_draft(transaction& tx, std::uint64_t number) {
  auto file = tx.inode(number);
  require(file.draft(), ERR_STALE);
  file.clear_draft();
  tx.erase(rows::chore_of(number));
  return file;
}

void add_entry(transaction& tx, std::uint64_t directory, const std::string& name, Inode& file) {
  require_unreserved(tx, name);
  const auto hash = cookie_of(name);
  const auto leaf = leaf_at(tx, directory, hash);
  require(!tx.get(rows::by_cookie / leaf.id / hash), ERR_NOSPC);  // another name has the same hash
  Entry entry;
  entry.set_name(name);
  entry.set_number(file.number());
  entry.set_directory(file.type() == DIRECTORY);
  if (entry.directory() && tx.command().has_rename() && tx.has_rules_of_23())
    entry.set_moved_ms(tx.now().seconds() * 1000);
  tx.put(rows::by_cookie / leaf.id / hash, entry);
  tx.put(rows::by_name / leaf.names / sorted_name(entry), entry);
  const auto parent = tx.named_inode(directory);
  enter_quota(tx, parent, file);
  file.set_links(file.links() + 1);
  if (entry.directory()) file.set_parent(directory);
  remember_name(file, directory, name);
  tx.touch(file);
  tx.count(parent, entry.directory() ? 1 : 0);
  const auto limit = tx.tuning().leaf_entries();
  if (limit > 0 && hash % (limit / leaf_samples + 1) == 0)
    add_reshaping(tx, Chore::SPLIT, directory, hash);
}

Inode take_entry(transaction& tx, std::uint64_t directory, const Entry& entry, bool is_replaced) {
  const auto hash = cookie_of(entry.name());
  const auto leaf = leaf_at(tx, directory, hash);
  tx.erase(rows::by_cookie / leaf.id / hash);
  tx.erase(rows::by_name / leaf.names / sorted_name(entry));
  auto parent = tx.named_inode(directory);
  // S3 must list a directory that stays without its last key, or it could never delete it.
  if (parent.implied() && !is_replaced && is_empty(tx, directory, hash)) {
    parent.set_implied(false);
    tx.put(rows::inode / directory, parent);
    if (!tx.command().has_remove_objects()) note_path(tx, directory, "");
  }
  tx.count(parent, entry.directory() ? -1 : 0);
  auto file = tx.named_inode(entry.number());
  file.set_links(file.links() - 1);
  forget_name(file, directory, entry.name());
  const unlocked_reads unlocked(tx);
  if (!leaf.is_whole_directory && !is_replaced && !tx.has_any(rows::by_cookie / leaf.id))
    add_reshaping(tx, Chore::JOIN, directory, hash);
  return file;
}

void remove_entry(transaction& tx, std::uint64_t directory, const Entry& entry, bool is_replaced) {
  auto file = take_entry(tx, directory, entry, is_replaced);
  if (entry.directory()) file.set_links(0);
  tx.touch(file);
  if (file.links() > 0) return;
  tx.put(rows::chore_of(file.number()), {});
  // Only the partition that has the contents can free them.
  if (entry.directory() ||
      (!tx.source().is_plan() && tx.source().here().has(shard_of(file.number()))))
    tidy(tx, file.number());
  else
    tx.chores.emplace_back().set_inode(file.number());
}

bool is_due(const view& in, std::uint64_t number) {
  const auto file = in.get(rows::inode / number);
  return !file || file->trimming() || file->links() > 0 || !is_wanted(in, *file);
}

bool tidy(transaction& tx, std::uint64_t number) {
  if (!tx.get(rows::chore_of(number))) return false;
  auto file = tx.get(rows::inode / number).value_or(Inode());
  file.set_number(number);
  const auto stays = is_wanted(tx, file), is_directory = file.type() == DIRECTORY;
  if (!stays) file.set_size(0);
  if (!is_directory) trim(tx, file);
  if (stays) {
    tx.put(rows::inode / number, file);
  } else {
    tx.erase(rows::inode / number);
    tx.erase(rows::target / number);
    tx.erase(rows::object / number);
    if (file.has_xattrs()) tx.erase(rows::xattrs / number);
    is_directory ? erase_graph(tx, number) : tx.erase(rows::write_log / number);
  }
  // A file without a name keeps its chore while it is open, because a backup has no opens.
  if (!file.trimming() && (!stays || file.links() > 0)) tx.erase(rows::chore_of(number));
  return file.trimming();
}

}  // namespace dunlin::files
