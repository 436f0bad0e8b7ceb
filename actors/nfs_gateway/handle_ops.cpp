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

bool allows(const volume* in, std::uint32_t security) {
  return !in || in->settings.security().empty() ||
         std::ranges::count(in->settings.security(), security_names[security]) > 0;
}

void require_security(const compound& c, const volume& in) {
  require(c.request.secure || !in.settings.needs_tls(), ERR_ACCESS);
  require(allows(&in, c.security), ERR_WRONGSEC);
}

/// From NFSv4.1 on, both kinds of SECINFO consume the current file.
void write_flavors(compound& c, const volume_ptr& in) {
  constexpr std::string_view kerberos_oid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
  const auto start = c.out.u32(0).bytes.size();
  for (std::uint32_t count = 0; const auto security : {0U, 3U, 2U, 1U}) {
    if (!allows(in.get(), security) || (security > 0 && c.node.options.keytab.empty())) continue;
    security == 0 ? c.out.u32(auth_sys)
                  : c.out.u32(rpcsec_gss).opaque(kerberos_oid).u32(0).u32(security);
    c.out.set_u32(start - 4, ++count);
  }
  if (c.minor > 0) c.current.reset();
}

task<file_ref> find_named(compound& c) {
  const auto name = read_name(c);
  file_ref found{c.file().in};
  if (found.in) {
    auto finding = find_name(c, name);
    const auto reply = co_await finding;
    found.known = reply->inode();
    found.number = reply->inode().number();
  } else {
    auto finding = find_volume(c, name, "", ERR_NOENT);
    found.in = co_await finding;
  }
  co_return found;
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
  const auto asks_for_flavors = c.in.left() >= 4 && rpc::reader(c.in).u32() == op::secinfo_no_name;
  if (in && !asks_for_flavors) require_security(c, *in);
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
  require(c.saved.has_value(), c.minor == 0 ? ERR_RESTOREFH : ERR_NOFILEHANDLE);
  c.current = c.saved;
  co_return;
}

task<void> ops::lookup(compound& c) {
  auto found = co_await find_named(c);
  require_security(c, *found.in);
  c.current = std::move(found);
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
  const auto found = co_await find_named(c);
  write_flavors(c, found.in);
}

task<void> ops::secinfo_no_name(compound& c) {
  const auto of_parent = c.in.flag();
  if (of_parent) co_await lookupp(c);
  write_flavors(c, c.file().in);
}

}  // namespace dunlin::nfs
