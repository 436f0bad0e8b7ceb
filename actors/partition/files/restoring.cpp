// One step of a rewind: a path gets what a snapshot has there (docs/decisions/0099).
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/walked_path.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

/// A rewind itself turns an implied directory into a listed one, so this bit is no client's write.
constexpr std::uint64_t implied_bit = 1;

/// A directory's times are left out, because they follow its entries.
Description description_of(const view& in, const Inode& file) {
  Description made;
  auto& seen = *made.mutable_inode();
  seen.set_type(file.type());
  seen.set_mode(file.mode());
  seen.set_uid(file.uid());
  seen.set_gid(file.gid());
  seen.set_device(file.device());
  seen.set_implied(file.implied());
  if (file.has_acl()) *seen.mutable_acl() = file.acl();
  if (file.has_xattrs()) *made.mutable_xattrs() = xattrs_of(in, file);
  const auto is_directory = file.type() == DIRECTORY;
  if (!is_directory) {
    seen.set_size(file.size());
    *seen.mutable_mtime() = file.mtime();
  }
  if (file.type() == SYMLINK)
    made.set_target(in.get(rows::target / file.number()).value_or(v1::SmallBody()).bytes());
  if (auto object = is_directory ? in.get(rows::object / file.number()) : as_object(in, file)) {
    object->clear_tick();
    object->clear_modified_ms();
    *made.mutable_object() = std::move(*object);
  }
  return made;
}

/// Whoever has ruined a file must not be able to give it its former fingerprint.
std::uint64_t hash_of(Description seen) {
  const auto is_implied = seen.inode().implied();
  seen.mutable_inode()->clear_implied();
  const auto hash = keys::read_number(crypto::sha256::of(seen.SerializeAsString()).substr(0, 8));
  return (hash << 2U) | 2U | (is_implied ? implied_bit : 0);
}

void take_description(transaction& tx, Inode& file, const Description& wanted) {
  const auto& seen = wanted.inode();
  file.set_mode(seen.mode());
  file.set_uid(seen.uid());
  file.set_gid(seen.gid());
  file.set_device(seen.device());
  copy_acl(seen, file);
  if (file.has_xattrs() || wanted.has_xattrs()) store_xattrs(tx, file, wanted.xattrs());
  if (seen.has_mtime()) *file.mutable_mtime() = seen.mtime();
  if (file.type() == SYMLINK) {
    v1::SmallBody target;
    target.set_bytes(wanted.target());
    tx.put(rows::target / file.number(), target);
    file.set_size(seen.size());
  }
  if (wanted.has_object())
    store_record(tx, file, wanted.object());
  else if (file.type() == DIRECTORY)
    tx.erase(rows::object / file.number());
}

void remove_path(transaction& tx, const walked_path& path, bool is_replaced) {
  require(!has_own_quota(path.file), ERR_LOCKED);
  require(!path.wants_directory || is_empty(tx, path.file.number()), ERR_NOTEMPTY);
  require_undenied(tx, path.file.number(), share_write);
  remove_entry(tx, path.directory_of(path.names.size() - 1), path.entries.back(), is_replaced);
}

Inode new_file(transaction& tx, const Command& command, const walked_path& path) {
  const auto type = command.restore().wanted().inode().type();
  if (type == REGULAR) return take_draft(tx, command.draft());
  const auto directory = path.directory_of(path.names.size() - 1);
  return new_inode(
      tx, type,
      type == DIRECTORY ? tx.tuning().shard() : shard_of_entry(tx, directory, path.names.back()));
}

}  // namespace

std::uint64_t fingerprint_of(const view& in, const Inode& file) {
  return hash_of(description_of(in, file));
}

void describe_path(const view& in, const std::string& key, Reply& reply) {
  const walked_path path(in, key);
  if (path.file.number() == 0) return;
  *reply.mutable_inode() = path.file;
  *reply.mutable_description() = description_of(in, path.file);
  reply.set_fingerprint(hash_of(reply.description()));
}

void restore_path(transaction& tx, const Command& command, Reply& reply) {
  const auto& order = command.restore();
  const auto& wanted = order.wanted();
  const walked_path path(tx, order.key());
  const auto exists = path.file.number() != 0;
  const auto present = exists ? fingerprint_of(tx, path.file) : 0;
  const auto goal = order.has_wanted() ? hash_of(wanted) : 0;
  const auto is_alike = [&](std::uint64_t other) { return (present ^ other) <= implied_bit; };
  reply.set_unchanged(is_alike(goal));
  if (present == goal) return;
  require(is_alike(goal) || is_alike(order.over()) || planted<"rewind_overwrites_later_file">(),
          ERR_PRECONDITION);
  require(!path.names.empty() && path.entries.size() + 1 >= path.names.size(), ERR_NOENT);
  require(exists || !path.is_whole(), ERR_EXIST);
  const auto directory = path.directory_of(path.names.size() - 1);
  require(tx.named_inode(directory).type() == DIRECTORY, ERR_NOENT);
  file_notifier notes(tx);
  if (exists && !wanted.has_object() && !(path.wants_directory && order.has_wanted()))
    notes.report_name(events::DELETION, directory, path.names.back(), path.file.number());
  if (!order.has_wanted()) return remove_path(tx, path, false);
  const auto keeps_contents = wanted.inode().type() == REGULAR && command.draft() == 0;
  if (keeps_contents)
    require(path.object && path.file.number() == order.source() &&
                path.object->etag() == wanted.object().etag(),
            ERR_PRECONDITION);
  const auto stays = keeps_contents || (exists && path.wants_directory);
  auto file = stays ? path.file : new_file(tx, command, path);
  take_description(tx, file, wanted);
  if (stays) {
    // S3 could not delete an empty directory that it does not list.
    file.set_implied(wanted.inode().implied() && !is_empty(tx, file.number()));
    tx.touch(file);
  } else {
    if (exists) remove_path(tx, path, true);
    add_entry(tx, directory, path.names.back(), file);
  }
  if (!wanted.inode().implied())
    notes.report_name(events::COPY, directory, path.names.back(), file.number());
  DUNLIN_REACHED("files.restored");
}

}  // namespace dunlin::files
