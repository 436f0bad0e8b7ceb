// The directory operations of POSIX, with their permissions.
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/moved_keys.hpp"
#include "actors/partition/files/operations.hpp"
#include "messages/cache_types.hpp"
#include "runtime/files/acl.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::files {

namespace {

constexpr int depth_max = 4096;
/// A listing ends early when its ACLs have so many entries.
constexpr int listed_acl_entries_max = 8192;

/// NFS reports a symbolic link in the place of a directory only to LOOKUP and OPEN.
Inode directory_to_change(const view& in, const Caller& who, std::uint64_t number,
                          std::string_view name) try {
  return directory_for(in, who, number, name, may_execute);
} catch (const refusal& why) {
  throw refusal{why.code == ERR_SYMLINK ? ERR_NOTDIR : why.code};
}

void require_addable(const Caller& who, const Inode& directory, bool adds_directory) {
  require(acl::judge(who, directory).allows(adds_directory ? acl::add_directory : acl::add_file),
          ERR_ACCESS);
}

Inode directory_to_extend(const view& in, const Command& command, std::string_view name,
                          bool adds_directory = false) {
  auto directory = directory_to_change(in, command.caller(), command.inode(), name);
  require(!find_entry(in, command.inode(), name), ERR_EXIST);
  require_addable(command.caller(), directory, adds_directory);
  return directory;
}

void require_removable(transaction& tx, const Caller& who, const Inode& directory,
                       const Entry& entry) {
  acl::verdict of_file;
  if (tx.has_rules_of_22()) {
    const auto file = tx.named_inode(entry.number());
    // The removal changes this row anyway, and now finds it without a second read.
    tx.put(rows::inode / file.number(), file);
    of_file = acl::judge(who, file);
  }
  const auto outcome = acl::judge_removal(acl::judge(who, directory), of_file);
  require(outcome != acl::removal::refused, ERR_ACCESS);
  if (outcome == acl::removal::unless_sticky && (directory.mode() & sticky) != 0)
    require(owns(who, directory) || owns(who, tx.named_inode(entry.number())), ERR_PERM);
}

/// RFC 8881, section 6.4.3. After an exclusive create, the client sets the mode later.
void inherit_acl(const transaction& tx, const Command& command, const Attributes& wish,
                 const Inode& directory, Inode& file) {
  if (wish.has_acl()) return;
  if (wish.has_unmasked_mode())
    acl::inherit_without_umask(directory, file, wish.unmasked_mode());
  else if (wish.has_mode() || !command.open().verifier().empty())
    acl::inherit_under_mode(directory, file, tx.has_rules_of_23());
  else
    acl::inherit(directory, file);
}

/// The rule of Linux's `protected_hardlinks`. A link would outlast the owner's removal of the file,
/// and would give it a key that another S3 policy covers.
bool may_link(const Caller& who, const Inode& file) {
  constexpr auto runs_as_group = set_gid | 0010U;
  return owns(who, file) || (file.type() == REGULAR && (file.mode() & set_uid) == 0 &&
                             (file.mode() & runs_as_group) != runs_as_group &&
                             permits(who, file, may_read | may_write));
}

/// The locks on the ancestors keep a concurrent move from closing a cycle.
void require_outside(const view& in, std::uint64_t directory, std::uint64_t moved) {
  const unlocked_reads unlocked(in, planted(bug::ancestors_not_locked));
  for (int depth = 0; directory != root_inode; directory = in.named_inode(directory).parent()) {
    require(directory != moved || planted(bug::rename_cycle_unchecked), ERR_INVAL);
    require(++depth <= depth_max, ERR_NAMETOOLONG);
  }
}

}  // namespace

void note_change(const view& in, const Inode& before, Reply::Change& change) {
  change.set_before(before.change());
  change.set_after(in.inode(before.number()).change());
  change.set_inexact(!in.source().here().has(shard_of(before.number())));
}

Inode directory_for(const view& in, const Caller& who, std::uint64_t number, std::string_view name,
                    std::uint32_t wanted) {
  auto directory = in.inode(number);
  require_directory(directory);
  require_name(name);
  require(permits(who, directory, wanted), ERR_ACCESS);
  return directory;
}

void create_file(transaction& tx, const Command& command, const Command::Create& wish,
                 Reply& reply) {
  const auto& who = command.caller();
  const auto type = wish.type();
  const auto directory = directory_to_extend(tx, command, wish.name(), type == DIRECTORY);
  require(who.uid() == 0 || (type != BLOCK_DEVICE && type != CHARACTER_DEVICE), ERR_PERM);
  const auto inherited = directory.mode() & set_gid;
  const auto shard =
      type == DIRECTORY ? tx.tuning().shard() : shard_of_entry(tx, directory.number(), wish.name());
  auto& file = *reply.mutable_inode() = new_inode(tx, type, shard);
  file.set_uid(who.uid());
  file.set_gid(inherited != 0 ? directory.gid() : who.gid());
  file.set_mode(type == SYMLINK ? 0777 : type == DIRECTORY ? 0700 : 0600);
  file.set_device(wish.device());
  file.set_verifier(command.open().verifier());
  change_attributes(tx, who, file, wish.attributes());
  inherit_acl(tx, command, wish.attributes(), directory, file);
  if (type == DIRECTORY) file.set_mode(file.mode() | inherited);
  if (type == SYMLINK) {
    require(!wish.target().empty(), ERR_INVAL);
    v1::SmallBody target;
    target.set_bytes(wish.target());
    tx.put(rows::target / file.number(), target);
    file.set_size(wish.target().size());
  }
  add_entry(tx, directory.number(), wish.name(), file);
  if (type == DIRECTORY)
    file_notifier(tx).report_name(events::PUT, directory.number(), wish.name(), file.number());
  note_change(tx, directory, *reply.mutable_directory());
  reply.set_created(true);
}

void link_file(transaction& tx, const Command& command, Reply& reply) {
  auto& file = *reply.mutable_inode() = tx.inode(command.link().file());
  const auto directory = directory_to_extend(tx, command, command.link().name());
  require(file.type() != DIRECTORY, ERR_ISDIR);
  require(!tx.has_rules_of_22() || may_link(command.caller(), file), ERR_PERM);
  require(file.links() > 0, ERR_NOENT);
  require(file.links() < links_max, ERR_MLINK);
  add_entry(tx, directory.number(), command.link().name(), file);
  file_notifier(tx).report_name(events::COPY, directory.number(), command.link().name(),
                                file.number());
  note_change(tx, directory, *reply.mutable_directory());
}

void remove_name(transaction& tx, const Command& command, Reply& reply) {
  const auto directory =
      directory_to_change(tx, command.caller(), command.inode(), command.remove());
  const auto entry = find_entry(tx, directory.number(), command.remove());
  require(entry.has_value(), ERR_NOENT);
  require_removable(tx, command.caller(), directory, *entry);
  require(!entry->directory() || is_empty(tx, entry->number()), ERR_NOTEMPTY);
  file_notifier(tx).report_name(events::DELETION, directory.number(), entry->name(),
                                entry->number());
  remove_entry(tx, directory.number(), *entry);
  note_change(tx, directory, *reply.mutable_directory());
}

void rename_file(transaction& tx, const Command& command, Reply& reply) {
  const auto& who = command.caller();
  const auto& wish = command.rename();
  const auto from = directory_to_change(tx, who, command.inode(), wish.name());
  const auto to = directory_to_change(tx, who, wish.to_directory(), wish.to_name());
  const auto source = find_entry(tx, from.number(), wish.name());
  const auto target = find_entry(tx, to.number(), wish.to_name());
  require(source.has_value(), ERR_NOENT);
  if (!target || target->number() != source->number()) {
    require_removable(tx, who, from, *source);
    require_addable(who, to, source->directory());
    if (source->directory() && from.number() != to.number()) {
      require_outside(tx, to.number(), source->number());
      require(permits(who, tx.named_inode(source->number()), may_write), ERR_ACCESS);
    }
    file_notifier notes(tx);
    if (target) {
      require_removable(tx, who, to, *target);
      require(target->directory() == source->directory(), ERR_EXIST);
      require(!target->directory() || is_empty(tx, target->number()), ERR_NOTEMPTY);
      // S3 does not show a special file, so the replaced key disappears.
      if (!source->directory() && tx.named_inode(source->number()).type() != REGULAR)
        notes.report_name(events::DELETION, to.number(), wish.to_name(), target->number());
      remove_entry(tx, to.number(), *target);
    }
    auto file = take_entry(tx, from.number(), *source);
    add_entry(tx, to.number(), wish.to_name(), file);
    notes.report_name(events::DELETION, from.number(), wish.name(), file.number());
    notes.report_name(events::COPY, to.number(), wish.to_name(), file.number());
    if (source->directory()) {
      note_path(tx, from.number(), wish.name() + '/' + cached::all_below);
      note_path(tx, to.number(), wish.to_name() + '/' + cached::all_below);
      report_move_later(tx, file.number());
    }
  }
  note_change(tx, from, *reply.mutable_directory());
  note_change(tx, to, *reply.mutable_to_directory());
}

void look_up(const view& in, const Query& query, Reply& reply) {
  directory_for(in, query.caller(), query.inode(), query.look_up(), may_execute);
  const auto entry = find_entry(in, query.inode(), query.look_up());
  if (!entry) return reply.set_error(ERR_NOENT);  // too common for the cost of an exception
  *reply.mutable_inode() = in.named_inode(entry->number());
}

void find_parent(const view& in, const Query& query, Reply& reply) {
  const auto directory = in.inode(query.inode());
  require_directory(directory);
  require(permits(query.caller(), directory, may_execute), ERR_ACCESS);
  *reply.mutable_inode() = in.named_inode(directory.parent());
}

void list_directory(const view& in, const Query& query, Reply& reply) {
  auto& directory = *reply.mutable_inode() = in.inode(query.inode());
  require(directory.type() == DIRECTORY, ERR_NOTDIR);
  require(permits(query.caller(), directory, may_read), ERR_ACCESS);
  const auto wanted = std::clamp<std::size_t>(query.list().items_max(), 1, batch_rows);
  gathering inodes;
  int acl_entries = 0;
  for (auto hash = std::min(query.list().after(), last_hash) + 1;
       hash <= last_hash && !reply.more();) {
    const auto leaf = leaf_at(in, directory.number(), hash);
    for (const auto& one : in.scan(rows::by_cookie / leaf.id, wanted + 1 - reply.entries_size(),
                                   keys::number(hash))) {
      reply.set_more(std::cmp_equal(reply.entries_size(), wanted) ||
                     acl_entries >= listed_acl_entries_max);
      if (reply.more()) break;
      auto& listed = *reply.add_entries();
      listed.set_name(one.value.name());
      listed.set_cookie(one.number());
      inodes.attempt([&] {
        // A file may have been removed since its entry was read in another partition.
        if (auto file = in.get(rows::inode / one.value.number())) *listed.mutable_inode() = *file;
      });
      acl_entries += listed.inode().acl().entries_size();
    }
    hash = leaf.last + 1;
  }
  inodes.finish();
  auto& all = *reply.mutable_entries();
  all.erase(std::remove_if(all.begin(), all.end(), std::not_fn(&Reply::Listed::has_inode)),
            all.end());
  in.require_consistent(!all.empty() || !reply.more());
}

void read_link(const view& in, const Query& query, Reply& reply) {
  require(in.inode(query.inode()).type() == SYMLINK, ERR_WRONG_TYPE);
  const auto target = in.get(rows::target / query.inode());
  require(target.has_value(), ERR_IO);
  reply.set_target(target->bytes());
}

}  // namespace dunlin::files
