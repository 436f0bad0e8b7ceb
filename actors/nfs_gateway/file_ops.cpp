// The operations on the attributes of one file.
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

namespace {

task<void> write_current_attributes(compound& c, const bitmap& wanted, rpc::writer& out) {
  co_await load_inode(c, c.file());
  const auto quota = co_await quota_for(c, wanted);
  write_attributes(out, wanted,
                   {c.node.options, c.file().in.get(), *c.file().known, quota, c.minor,
                    c.file().in_unsigned_mount});
}

task<void> compare_attributes(compound& c, bool must_equal) {
  const auto wanted = read_wanted(c.in);
  rpc::writer theirs, ours;
  write_bitmap(theirs, wanted);
  theirs.opaque(c.in.opaque());
  require(supports_all(wanted), ERR_ATTRNOTSUPP);
  require(!wanted[attr::rdattr_error], ERR_INVAL);
  co_await write_current_attributes(c, wanted, ours);
  require((ours.bytes == theirs.bytes) == must_equal, must_equal ? ERR_NOT_SAME : ERR_SAME);
}

}  // namespace

task<void> ops::access(compound& c) {
  constexpr std::uint32_t to_read = 1, to_search = 2, to_write = 4 | 8, to_delete = 16, to_run = 32;
  constexpr std::uint32_t to_read_xattr = 64, to_write_xattr = 128, to_list_xattrs = 256;
  const auto of_xattrs = c.minor >= 2 ? to_read_xattr | to_write_xattr | to_list_xattrs : 0;
  const auto asked = c.in.u32();
  co_await load_inode(c, c.file());
  const auto& file = c.file();
  const auto who = caller_in(c, file.in.get());
  const auto is_directory = file.known->type() == DIRECTORY;
  const auto known =
      asked & (of_xattrs | to_read | to_write | (is_directory ? to_search | to_delete : to_run));
  std::uint32_t allowed = to_list_xattrs;
  if (permits(who, *file.known, may_read)) allowed |= to_read | to_read_xattr;
  if (permits(who, *file.known, may_execute)) allowed |= to_search | to_run;
  if (file.in && !file.in->settings.read_only() &&
      permits(who, *file.known, is_directory ? may_write | may_execute : may_write))
    allowed |= to_write | to_delete | to_write_xattr;
  c.out.u32(known).u32(known & allowed);
}

task<void> ops::getattr(compound& c) {
  const auto wanted = read_wanted(c.in);
  co_await write_current_attributes(c, wanted, c.out);
}

task<void> ops::verify(compound& c) { return compare_attributes(c, true); }
task<void> ops::nverify(compound& c) { return compare_attributes(c, false); }

task<void> ops::setattr(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  const auto given = read_attributes(c.in, *command.mutable_set());
  require_writable(c.file());
  const auto reply = co_await change(c, c.file(), command);
  c.file().known = reply.inode();
  write_bitmap(c.out, given);
}

task<void> ops::readlink(compound& c) {
  require(c.file().in != nullptr, ERR_WRONG_TYPE);
  Query query;
  query.mutable_read_link();
  const auto reply = co_await ask(c, c.file(), query);
  c.out.opaque(reply.target());
}

}  // namespace dunlin::nfs
