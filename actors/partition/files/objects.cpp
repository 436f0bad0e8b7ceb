// The tree as S3 sees it: a key is a path, and a key that ends with a slash is a directory.
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/operations.hpp"
#include "actors/partition/files/uploads.hpp"
#include "actors/partition/files/walked_path.hpp"
#include "actors/partition/machine/commands.hpp"
#include "messages/clock_jump.hpp"
#include "messages/files/lifecycle.hpp"
#include "runtime/lifecycle/due.hpp"
#include "runtime/observe/planted.hpp"

#include <fmt/format.h>

namespace dunlin::files {

namespace {

/// A transaction across partitions removes at most this many names for one key.
constexpr std::size_t chained_removals_max = 32;

/// Returns the directory of the path's last name.
Inode make_parents(transaction& tx, const walked_path& path) {
  auto position = std::min(path.entries.size(), path.names.size() - 1);
  auto directory = tx.named_inode(path.directory_of(position));
  require(directory.type() == DIRECTORY, ERR_NOTDIR);
  for (; position + 1 < path.names.size(); ++position) {
    auto child =
        owned_upload(tx.tuning(), directory, new_inode(tx, DIRECTORY, tx.tuning().shard()));
    child.set_implied(true);
    add_entry(tx, directory.number(), path.names[position], child);
    directory = std::move(child);
  }
  return directory;
}

Inode inode_to_put(transaction& tx, const Command& command, const walked_path& path,
                   const Inode& directory) {
  if (command.draft() != 0) {
    require(!path.wants_directory, ERR_STALE);
    return take_draft(tx, command.draft());
  }
  // Pages name their shard before the file exists.
  const auto is_chosen =
      path.wants_directory || std::ranges::any_of(command.data(), &NewSegment::has_pages);
  return new_inode(
      tx, path.wants_directory ? DIRECTORY : REGULAR,
      is_chosen ? tx.tuning().shard() : shard_of_entry(tx, directory.number(), path.names.back()));
}

/// An idle partition knows no recent time, so a plan takes every file of a rule for due.
void require_expired(const transaction& tx, const std::string& key, const walked_path& path) {
  const auto& expiry = tx.command().expiry();
  require(expiry.day_ms() > 0 && path.file.type() == REGULAR, ERR_INVAL);
  const auto file = listed_for_expiry(key, path.file, *path.object, path.moved_ms);
  const auto due = lifecycle::of_current(expiry.rules(), {key, file.size(), file.tags()},
                                         file.modified_ms(), expiry.day_ms());
  require(due.has_value(), ERR_PRECONDITION);
  if (tx.source().is_plan()) return;
  const auto& state = tx.stored().partition().state;
  require(!state.has_clock_jump(), ERR_GRACE);
  const auto delay_ms =
      age_start_ms(state.accepted_jumps(), file.modified_ms()) - file.modified_ms();
  require(due->at_ms + delay_ms <= tx.now_ms(), ERR_PRECONDITION);
}

void remove_object(transaction& tx, const v1::RemoveVersions::One& wish) {
  if (wish.version().id() != 0) return;
  walked_path path(tx, wish.key());
  path.require_condition(wish.precondition());
  if (!path.object) return;
  const auto expires = tx.command().has_expiry();
  if (expires) require_expired(tx, wish.key(), path);
  // Whoever may delete the keys below a directory must not get rid of its quota that way.
  require(!has_own_quota(path.file), ERR_LOCKED);
  require_undenied(tx, path.file.number(), share_write);
  file_notifier(tx).report_key(expires ? events::EXPIRY : events::DELETION, wish.key(), path.file);
  if (path.wants_directory && !is_empty(tx, path.file.number())) {
    path.file.set_implied(true);
    tx.erase(rows::object / path.file.number());
    return tx.touch(path.file);
  }
  for (auto position = path.entries.size(); position-- > 0;) {
    const auto directory = tx.named_inode(path.directory_of(position));
    const auto entry = find_entry(tx, directory.number(), path.names[position]);
    tx.require_consistent(entry && entry->number() == path.entries[position].number());
    remove_entry(tx, directory.number(), *entry);
    if (!directory.implied() || tx.inode(directory.number()).implied()) return;
    if (tx.source().is_mixed() && path.entries.size() - position == chained_removals_max) return;
  }
}

void describe_object(const view& in, const Inode& file, v1::ObjectRecord object,
                     const Query::Span& span, Reply& reply) {
  *reply.mutable_object() = std::move(object);
  *reply.mutable_inode()->mutable_ctime() = file.ctime();
  reply.mutable_inode()->set_used(file.used());
  reply.mutable_inode()->set_content_key(file.content_key());
  *reply.mutable_map() = map_of(in, file, span);
}

}  // namespace

std::optional<v1::ObjectRecord> as_object(const view& in, const Inode& file) {
  // NFS allows times that no HTTP date can show.
  constexpr std::int64_t end_of_year_9999 = 253'402'300'799;
  if (file.implied() || (file.type() != REGULAR && file.type() != DIRECTORY)) return std::nullopt;
  auto record = in.get(rows::object / file.number()).value_or(v1::ObjectRecord());
  if (record.tick() != file.content_tick() && in.has_rules_of_22()) forget_former_contents(record);
  if (record.etag().empty() || record.tick() != file.content_tick()) {
    // Clients do not take an ETag with a dash for an MD5.
    record.set_etag(fmt::format("{:016x}{:016x}-1", file.number(), file.content_tick()));
    record.clear_checksum();
  }
  record.set_tick(file.change());
  record.set_size(file.size());
  const auto seconds = std::clamp<std::int64_t>(file.mtime().seconds(), 0, end_of_year_9999);
  record.set_modified_ms(seconds * 1000 + file.mtime().nanos() / 1'000'000);
  return record;
}

v1::ListedObject listed_for_expiry(const std::string& key, const Inode& file,
                                   const v1::ObjectRecord& object, std::int64_t moved_ms) {
  auto item = machine::listed(key, object);
  item.set_place(file.number());
  *item.mutable_tags() = object.tags();
  const auto changed_ms = std::max(file.ctime().seconds() * 1000, moved_ms);
  if (!planted<"file_ages_by_mtime">())
    item.set_modified_ms(aging_since_ms(changed_ms, object.modified_ms()));
  return item;
}

void list_file(const view& in, const Query& query, Reply& reply) {
  const auto file = in.inode(query.inode());
  if (const auto object = as_object(in, file))
    *reply.mutable_listing()->add_objects() =
        listed_for_expiry(query.list_file(), file, *object, 0);
}

void put_object(transaction& tx, const Command& command, Reply& reply) {
  const auto& wish = command.put_object();
  walked_path path(tx, wish.key());
  require(!path.names.empty() && (!path.wants_directory || command.data().empty()), ERR_BADNAME);
  require(!path.is_whole() || path.entries.back().directory() == path.wants_directory, ERR_NOTDIR);
  path.require_condition(wish.precondition());
  file_notifier notes(tx);
  auto kind = command.draft() != 0 ? events::COMPLETION : notes.creation();
  if (command.converts()) kind = events::NO_KIND;
  notes.report_key(kind, wish.key(), {});
  auto& file = *reply.mutable_inode() = path.file;
  if (file.type() == DIRECTORY) {
    file.set_implied(false);
    tx.touch(file);
    store_record(tx, file, wish.record());
    return notes.report_key(kind, wish.key(), file);
  }
  const auto directory = make_parents(tx, path);
  if (path.is_whole()) {
    require_undenied(tx, file.number(), share_write);
    remove_entry(tx, directory.number(), path.entries.back(), true);
  }
  file = owned_upload(tx.tuning(), path.object ? file : directory,
                      inode_to_put(tx, command, path, directory));
  for (const auto& stripe : command.data())
    write_segment(tx, file, file.size(), stripe);
  if (command.converts()) {
    tx.obeys_quota = false;
    file.mutable_mtime()->set_seconds(wish.record().modified_ms() / 1000);
    file.mutable_mtime()->set_nanos(wish.record().modified_ms() % 1000 * 1'000'000);
  }
  add_entry(tx, directory.number(), path.names.back(), file);
  store_record(tx, file, wish.record());
  notes.report_key(kind, wish.key(), file);
}

void change_object(transaction& tx, const v1::ChangeObject& wish) {
  walked_path path(tx, wish.key());
  require(path.object && wish.version().id() == 0, ERR_NOENT);
  path.require_condition(wish.precondition());
  machine::change_record(wish, *path.object);
  if (wish.has_metadata()) *path.file.mutable_mtime() = tx.now();
  tx.touch(path.file);
  store_record(tx, path.file, *path.object);
  file_notifier notes(tx);
  notes.report_key(notes.change(wish), wish.key(), path.file);
}

void remove_objects(transaction& tx, const Command& command, Reply& reply) {
  // remove_object() checks before it writes, so a key that fails leaves the transaction intact.
  for (const auto& one : command.remove_objects().all()) {
    try {
      remove_object(tx, one);
      reply.add_removals(OK);
    } catch (const refusal& why) {
      reply.add_removals(why.code);
    } catch (const conflict& why) {
      // The sender may end a silent client and repeat the command, so this key must be its first.
      if (tx.has_rules_of_22() && !reply.removals().empty()) return;
      reply.add_removals(why.code);
      if (tx.has_rules_of_22()) {
        *reply.mutable_conflict() = why.with;
        return;
      }
    }
    if (tx.size() >= batch_rows || command.seed() != 0) return;
  }
}

void change_draft(transaction& tx, const Command& command, Reply& reply) {
  const auto shard = shard_of(command.inode());
  const auto is_new = command.inode() == first_number(shard);
  auto& file = *reply.mutable_inode() =
      is_new ? new_inode(tx, REGULAR, shard) : tx.inode(command.inode());
  require(is_new || file.draft(), ERR_STALE);
  file.set_draft(!command.has_drop_draft());
  // The quota has counted the lender's bytes already.
  tx.obeys_quota = command.data().empty();
  for (const auto& one : command.data()) {
    require(one.has_lender() && one.pages().runs_size() == 1, ERR_INVAL);
    write_segment(tx, file, file.size(), one);
  }
  if (command.has_clone()) reply.set_offset(clone_cells(tx, file, command.clone()));
  tx.touch(file);
  tx.put(rows::chore_of(file.number()), {});
  if (!file.draft()) tidy(tx, file.number());
}

void find_shard_for_key(const view& in, const std::string& key, Reply& reply) {
  const walked_path path(in, key);
  if (!path.names.empty() && path.entries.size() + 1 >= path.names.size())
    reply.set_shard(
        shard_of_entry(in, path.directory_of(path.names.size() - 1), path.names.back()));
}

void get_object(const view& in, const Query::GetObject& wish, Reply& reply) {
  walked_path path(in, wish.key());
  if (!path.object) return reply.set_error(ERR_NOENT);
  describe_object(in, path.file, std::move(*path.object), wish.span(), reply);
  auto& changed = *reply.mutable_inode()->mutable_ctime();
  changed.set_seconds(std::max(changed.seconds(), path.moved_ms / 1000));
}

void take_key_step(const view& in, const Query& query, Reply& reply) {
  const auto& step = query.key_step();
  const auto entry = find_entry(in, query.inode(), step.name());
  if (!entry || entry->directory() != step.wants_directory()) return reply.set_error(ERR_NOENT);
  if (entry->moved_ms() != 0)
    reply.mutable_inode()->mutable_ctime()->set_seconds(entry->moved_ms() / 1000);
  if (!step.has_span()) return reply.mutable_inode()->set_number(entry->number());
  const auto file = in.named_inode(entry->number());
  auto object = as_object(in, file);
  if (!object) return reply.set_error(ERR_NOENT);
  describe_object(in, file, std::move(*object), step.span(), reply);
}

}  // namespace dunlin::files
