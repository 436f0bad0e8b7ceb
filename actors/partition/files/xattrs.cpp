// Extended attributes (RFC 8276). All those of a file share one row.
#include "actors/partition/files/operations.hpp"
#include "runtime/files/acl.hpp"

namespace dunlin::files {

static constexpr std::size_t xattr_bytes_max = 60U << 10U;

Xattrs xattrs_of(const view& in, const Inode& file) {
  return file.has_xattrs() ? in.get(rows::xattrs / file.number()).value_or(Xattrs()) : Xattrs();
}

static std::uint32_t bytes_in(const Xattrs& stored, const Acl& its) {
  std::size_t sum = its.entries_size() * std::size_t{acl_entry_bytes};
  for (const auto& one : stored.all())
    sum += one.name().size() + one.value().size();
  return static_cast<std::uint32_t>(sum);
}

void store_xattrs(transaction& tx, Inode& file, const Xattrs& stored) {
  stored.all().empty() ? tx.erase(rows::xattrs / file.number())
                       : tx.put(rows::xattrs / file.number(), stored);
  file.set_has_xattrs(!stored.all().empty());
  if (tx.has_rules_of_22()) file.set_xattr_bytes(bytes_in(stored, file.acl()));
}

void set_xattr(transaction& tx, const Command& command, Reply& reply) {
  const auto& wish = command.set_xattr();
  auto& file = *reply.mutable_inode() = tx.inode(command.inode());
  require(file.type() == REGULAR || file.type() == DIRECTORY, ERR_PERM);
  if (file.type() == DIRECTORY && (file.mode() & sticky) != 0)
    require(owns(command.caller(), file), ERR_PERM);
  require(acl::may_write_xattrs(acl::judge(command.caller(), file), file.type()), ERR_ACCESS);
  auto stored = xattrs_of(tx, file);
  auto& all = *stored.mutable_all();
  const auto old = std::ranges::find(all, wish.xattr().name(), &Xattr::name);
  require(old != all.end() || !wish.must_exist(), ERR_NOXATTR);
  require(old == all.end() || !wish.must_be_new(), ERR_EXIST);
  if (wish.xattr().has_value())
    (old == all.end() ? *all.Add() : *old) = wish.xattr();
  else if (old != all.end())
    all.erase(old);
  require(stored.ByteSizeLong() <= xattr_bytes_max, ERR_XATTR2BIG);
  store_xattrs(tx, file, stored);
  // Attributes that are not counted yet can be removed from a full bucket too.
  tx.obeys_quota = wish.xattr().has_value();
  reply.mutable_directory()->set_before(file.change());
  tx.touch(file);
  reply.mutable_directory()->set_after(file.change());
}

void count_xattrs(transaction& tx, std::uint64_t inode) {
  auto file = tx.get(rows::inode / inode);
  if (!file) return;
  file->set_xattr_bytes(bytes_in(xattrs_of(tx, *file), file->acl()));
  tx.obeys_quota = false;
  tx.put(rows::inode / inode, *file);
}

void get_xattrs(const view& in, const Query& query, Reply& reply) {
  const auto file = in.inode(query.inode());
  const auto& name = query.get_xattr();
  require(name.empty() || acl::may_read_xattrs(acl::judge(query.caller(), file)), ERR_ACCESS);
  const auto stored = xattrs_of(in, file);
  for (const auto& one : stored.all()) {
    if (name.empty()) reply.add_xattrs()->set_name(one.name());
    if (name == one.name()) *reply.add_xattrs() = one;
  }
  if (!name.empty() && reply.xattrs().empty()) reply.set_error(ERR_NOXATTR);
}

}  // namespace dunlin::files
