// Changes to one file: its owner, mode, ACL, times, size and bytes.
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/operations.hpp"
#include "runtime/files/acl.hpp"

namespace dunlin::files {

/// Without the group's execute bit, the set-group-id bit grants nothing and stays.
static void drop_privileges(Inode& file) {
  const auto bits = (file.mode() & 0010U) != 0 ? set_uid | set_gid : set_uid;
  if (file.type() != DIRECTORY) file.set_mode(file.mode() & ~bits);
}

static void change_owner(const Caller& who, Inode& file, const Attributes& wish) {
  const auto uid = wish.has_uid() ? wish.uid() : file.uid();
  const auto gid = wish.has_gid() ? wish.gid() : file.gid();
  // The right to write the owner lets a user take a file, but only root gives one away.
  const auto stays_own =
      (uid == file.uid() || uid == who.uid()) && (gid == file.gid() || is_in_group(who, gid));
  const auto may_change = owns(who, file) || acl::judge(who, file).allows(acl::write_owner);
  require(who.uid() == 0 || (may_change && stays_own), ERR_PERM);
  file.set_uid(uid);
  file.set_gid(gid);
  drop_privileges(file);
}

/// `is_chmod`: the mode is meant as acl::shown_mode() has it, and not as it is stored.
static void change_mode(const Caller& who, Inode& file, std::uint32_t mode, bool is_chmod) {
  require(acl::judge(who, file).allows(acl::write_acl), ERR_PERM);
  if (who.uid() != 0 && !is_in_group(who, file.gid())) mode &= ~set_gid;
  // Only the owner may make a program run as the owner or the group.
  if (!owns(who, file)) mode &= file.mode() | ~(set_uid | set_gid);
  if (is_chmod) return acl::change_mode(file, mode & 07777U);
  file.set_mode(mode & 07777U);
  acl::follow_mode(file);
}

static Time new_time(const view& in, const Caller& who, const Inode& file,
                     const Attributes::NewTime& wish, bool is_writing) {
  if (!acl::judge(who, file).allows(acl::write_attributes)) {
    require(!wish.has_time(), ERR_PERM);
    require(is_writing || permits(who, file, may_write), ERR_ACCESS);
  }
  return wish.has_time() ? wish.time() : in.now();
}

void change_attributes(transaction& tx, const Caller& who, Inode& file, const Attributes& wish) {
  if (wish.has_size()) {
    require(file.type() == REGULAR, ERR_INVAL);
    resize(tx, file, wish.size());
    if (who.uid() != 0) drop_privileges(file);
  }
  if (wish.has_uid() || wish.has_gid()) change_owner(who, file, wish);
  const auto may_write_acl = wish.has_acl() && acl::judge(who, file).allows(acl::write_acl);
  if (wish.has_mode() && file.type() != SYMLINK)
    change_mode(who, file, wish.mode(), tx.has_rules_of_23() && !wish.has_acl());
  if (wish.has_birth() && tx.has_rules_of_23()) {
    require(acl::judge(who, file).allows(acl::write_attributes), ERR_PERM);
    *file.mutable_birth() = wish.birth();
  }
  if (wish.has_atime()) *file.mutable_atime() = new_time(tx, who, file, wish.atime(), false);
  if (wish.has_mtime())
    *file.mutable_mtime() = new_time(tx, who, file, wish.mtime(), wish.has_size());
  // The ACL comes last, because it may take away the caller's right to the other changes.
  if (!wish.has_acl()) return;
  require(may_write_acl, ERR_PERM);
  acl::assign(file, wish.acl());
  // As with a mode, nobody may make a program run as a group that is not theirs.
  if (who.uid() != 0 && file.type() != DIRECTORY &&
      !(owns(who, file) && is_in_group(who, file.gid())))
    file.set_mode(file.mode() & ~set_gid);
}

static void store_contents(transaction& tx, const Command& command, Inode& file) {
  tx.touch(file);
  report_write(tx, command, file);
}

static void begin_contents(transaction& tx, const Command& command, const Inode& file) {
  require_io(tx, command.caller(), command.state(), file, share_write);
  report_write(tx, command, file);
}

void set_attributes(transaction& tx, const Command& command, Reply& reply) {
  auto& file = *reply.mutable_inode() = tx.inode(command.inode());
  if (command.set().has_size()) begin_contents(tx, command, file);
  change_attributes(tx, command.caller(), file, command.set());
  if (command.set().has_size()) return store_contents(tx, command, file);
  const auto base = file.change();
  tx.touch(file);
  tx.new_attributes = {file, base};
}

void write_file(transaction& tx, const Command& command, Reply& reply) {
  auto& file = *reply.mutable_inode() = tx.inode(command.inode());
  if (command.data().empty())
    return require_io(tx, command.caller(), command.state(), file, share_write);
  begin_contents(tx, command, file);
  for (const auto cell : write_segment(tx, file, command.write_at(), command.data(0)))
    reply.add_crowded_cells(cell);
  if (command.caller().uid() != 0) drop_privileges(file);
  store_contents(tx, command, file);
}

/// A quota counts a file's whole length, so growing is all that a reservation takes.
void allocate(transaction& tx, const Command& command, Reply& reply) {
  auto& file = *reply.mutable_inode() = tx.inode(command.inode());
  if (command.allocate() <= file.size())
    return require_io(tx, command.caller(), command.state(), file, share_write);
  begin_contents(tx, command, file);
  resize(tx, file, command.allocate());
  if (command.caller().uid() != 0) drop_privileges(file);
  store_contents(tx, command, file);
}

void clone_file(transaction& tx, const Command& command, Reply& reply) {
  const auto& order = command.clone();
  if (order.use() == Command::Clone::INTO_DRAFT) return change_draft(tx, command, reply);
  auto& file = *reply.mutable_inode() = tx.inode(command.inode());
  begin_contents(tx, command, file);
  reply.set_offset(clone_cells(tx, file, order));
  if (reply.offset() < order.length() && order.use() == Command::Clone::WHOLE)
    reply.set_error(ERR_UNFINISHED);
  if (command.caller().uid() != 0) drop_privileges(file);
  store_contents(tx, command, file);
}

void deallocate(transaction& tx, const Command& command, Reply& reply) {
  auto& file = *reply.mutable_inode() = tx.inode(command.inode());
  begin_contents(tx, command, file);
  if (!punch_hole(tx, file, command.deallocate())) reply.set_error(ERR_UNFINISHED);
  if (command.caller().uid() != 0) drop_privileges(file);
  store_contents(tx, command, file);
}

}  // namespace dunlin::files
