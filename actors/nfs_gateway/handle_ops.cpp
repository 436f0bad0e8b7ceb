// The operations that choose the current file.
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

namespace {

struct handle_parts {
  std::string id, name;  // empty for the directory of exports
  std::uint64_t inode = root_inode;
};

handle_parts parse_handle(std::string_view handle) try {
  rpc::reader in(handle);
  handle_parts parts;
  if (in.flag()) {
    parts.id = in.fixed(16);
    parts.inode = in.u64();
    parts.name = in.opaque();
  }
  require(in.left() == 0, ERR_BADHANDLE);
  return parts;
} catch (const rpc::bad_xdr&) {
  throw refusal{ERR_BADHANDLE};
}

/// Both kinds of SECINFO consume the current file.
void write_flavors(compound& c) {
  c.file();
  c.current.reset();
  c.out.u32(1).u32(auth_sys);
}

}  // namespace

task<void> ops::putrootfh(compound& c) {
  c.current = file_ref{};
  co_return;
}

task<void> ops::putfh(compound& c) {
  const auto parts = parse_handle(c.in.opaque(handle_bytes_max));
  volume_ptr in;
  if (!parts.id.empty()) in = co_await find_volume(c, parts.name, parts.id, ERR_STALE);
  c.current = file_ref{in, parts.inode};
}

task<void> ops::getfh(compound& c) {
  c.out.opaque(handle_of(c.file().in.get(), c.file().number));
  co_return;
}

task<void> ops::savefh(compound& c) {
  c.saved = c.file();
  co_return;
}

task<void> ops::restorefh(compound& c) {
  require(c.saved.has_value(), ERR_NOFILEHANDLE);
  c.current = c.saved;
  co_return;
}

task<void> ops::lookup(compound& c) {
  const auto name = read_name(c);
  if (c.file().in) {
    auto finding = find_name(c, name);
    const auto reply = co_await finding;
    co_return enter(c, reply->inode());
  }
  auto finding = find_volume(c, name, "", ERR_NOENT);
  const auto in = co_await finding;
  c.current = file_ref{in};
}

task<void> ops::lookupp(compound& c) {
  require(c.file().in != nullptr, ERR_NOENT);
  if (c.file().number == root_inode) {
    c.current = file_ref{};
    co_return;
  }
  Query query;
  query.mutable_parent();
  const auto reply = co_await ask(c, c.file(), query);
  enter(c, reply.inode());
}

task<void> ops::secinfo(compound& c) {
  co_await lookup(c);
  write_flavors(c);
}

task<void> ops::secinfo_no_name(compound& c) {
  const auto of_parent = c.in.flag();
  if (of_parent) co_await lookupp(c);
  write_flavors(c);
}

}  // namespace dunlin::nfs
