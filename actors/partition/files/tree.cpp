#include "actors/partition/files/tree.hpp"

#include "actors/partition/files/contents.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::files {

/// S3 lists "a.txt" before the keys below "a/".
static std::string sorted_name(const Entry& entry) {
  const auto has_slash = entry.directory() && !planted(bug::directory_sorted_without_slash);
  return has_slash ? entry.name() + "/" : entry.name();
}

static void note_entry(transaction& tx, std::uint64_t directory, const Entry& entry, int step) {
  auto parent = tx.inode(directory);
  if (entry.directory()) parent.set_links(parent.links() + step);
  // S3 must list a directory that stays without its last key, or it could never delete it.
  if (parent.implied() && step < 0 && is_empty(tx, directory)) parent.set_implied(false);
  *parent.mutable_mtime() = tx.now();
  tx.touch(parent);
}

std::optional<Entry> find_entry(const view& in, std::uint64_t directory, std::string_view name) {
  auto entry = in.get(rows::by_cookie / directory / cookie_of(name));
  return entry && entry->name() == name ? entry : std::nullopt;
}

bool is_empty(const view& in, std::uint64_t directory) {
  return !in.has_any(rows::by_cookie / directory);
}

Inode new_inode(transaction& tx, Type type) {
  Inode made;
  made.set_number(root_inode + tx.next_tick());
  made.set_type(type);
  made.set_links(type == DIRECTORY ? 1 : 0);
  *made.mutable_atime() = *made.mutable_mtime() = tx.now();
  return made;
}

void add_entry(transaction& tx, std::uint64_t directory, const std::string& name, Inode& file) {
  const auto position = rows::by_cookie / directory / cookie_of(name);
  require(!tx.get(position), ERR_NOSPC);  // another name has the same 63-bit hash
  Entry entry;
  entry.set_name(name);
  entry.set_number(file.number());
  entry.set_directory(file.type() == DIRECTORY);
  tx.put(position, entry);
  tx.put(rows::by_name / directory / sorted_name(entry), entry);
  file.set_links(file.links() + 1);
  if (entry.directory()) file.set_parent(directory);
  tx.touch(file);
  note_entry(tx, directory, entry, 1);
}

Inode take_entry(transaction& tx, std::uint64_t directory, const Entry& entry) {
  tx.erase(rows::by_cookie / directory / cookie_of(entry.name()));
  tx.erase(rows::by_name / directory / sorted_name(entry));
  note_entry(tx, directory, entry, -1);
  auto file = tx.inode(entry.number());
  file.set_links(file.links() - 1);
  return file;
}

void remove_entry(transaction& tx, std::uint64_t directory, const Entry& entry) {
  auto file = take_entry(tx, directory, entry);
  if (entry.directory()) file.set_links(0);
  tx.touch(file);
  if (file.links() > 0) return;
  tx.put(rows::chore / file.number(), {});
  tidy(tx, file.number());
}

bool is_due(const view& in, std::uint64_t number) {
  const auto file = in.get(rows::inode / number);
  return !file || file->trimming() || file->links() > 0 || !in.has_any(rows::open / number);
}

bool tidy(transaction& tx, std::uint64_t number) {
  if (!tx.get(rows::chore / number)) return false;
  auto file = tx.get(rows::inode / number).value_or(Inode());
  file.set_number(number);
  const auto stays = file.links() > 0 || tx.has_any(rows::open / number);
  if (!stays) file.set_size(0);
  trim(tx, file);
  if (stays) {
    tx.put(rows::inode / number, file);
  } else {
    tx.erase(rows::inode / number);
    tx.erase(rows::target / number);
    tx.erase(rows::object / number);
    tx.erase(rows::write_log / number);
  }
  // A file without a name keeps its chore while it is open, because a backup has no opens.
  if (!file.trimming() && (!stays || file.links() > 0)) tx.erase(rows::chore / number);
  return file.trimming();
}

}  // namespace dunlin::files
