// Extended attributes (RFC 8276).
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

namespace {

constexpr std::size_t xattr_value_bytes_max = 64U << 10U;

std::string read_xattr_name(compound& c) {
  const auto name = c.in.opaque();
  require(c.file().in != nullptr, ERR_NOTSUPP);
  require(!name.empty() && name.find('\0') == name.npos, ERR_INVAL);
  require(name.size() <= name_bytes_max, ERR_NAMETOOLONG);
  return std::string(name);
}

task<void> change_xattr(compound& c, Command& command) {
  require_writable(c.file());
  const auto reply = co_await change(c, c.file(), command);
  c.file().known = reply.inode();
  write_change(c, reply.directory());
}

}  // namespace

task<void> ops::getxattr(compound& c) {
  Query query;
  query.set_get_xattr(read_xattr_name(c));
  const auto reply = co_await ask(c, c.file(), query);
  require_room(c, reply.xattrs(0).value().size());
  c.out.opaque(reply.xattrs(0).value());
}

task<void> ops::setxattr(compound& c) {
  constexpr std::uint32_t only_create = 1, only_replace = 2;
  Command command;
  auto& wish = *command.mutable_set_xattr();
  const auto option = c.in.u32(only_replace);
  wish.set_must_be_new(option == only_create);
  wish.set_must_exist(option == only_replace);
  wish.mutable_xattr()->set_name(read_xattr_name(c));
  wish.mutable_xattr()->set_value(c.in.text());
  require(wish.xattr().value().size() <= xattr_value_bytes_max, ERR_XATTR2BIG);
  co_await change_xattr(c, command);
}

task<void> ops::removexattr(compound& c) {
  Command command;
  command.mutable_set_xattr()->set_must_exist(true);
  command.mutable_set_xattr()->mutable_xattr()->set_name(read_xattr_name(c));
  co_await change_xattr(c, command);
}

task<void> ops::listxattrs(compound& c) {
  constexpr std::size_t frame_bytes = 16;
  const auto first = c.in.u64();
  const auto bytes_max = c.in.u32();
  require(c.file().in != nullptr, ERR_NOTSUPP);
  Query query;
  query.set_get_xattr("");
  const auto reply = co_await ask(c, c.file(), query);
  require(std::cmp_less_equal(first, reply.xattrs_size()), ERR_BAD_COOKIE);
  std::string names;
  auto next = static_cast<int>(first);
  for (; next < reply.xattrs_size(); ++next) {
    const auto name = rpc::writer().opaque(reply.xattrs(next).name()).bytes;
    if (frame_bytes + names.size() + name.size() > bytes_max) break;
    names += name;
  }
  require(!names.empty() || next == reply.xattrs_size(), ERR_TOOSMALL);
  require_room(c, names.size());
  c.out.u64(next).u32(next - first).fixed(names).flag(next == reply.xattrs_size());
}

}  // namespace dunlin::nfs
