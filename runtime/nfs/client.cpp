#include "runtime/nfs/client.hpp"

#include "runtime/disk/crc32c.hpp"

#include <algorithm>

namespace dunlin::nfs {

namespace {

constexpr std::size_t change_info_bytes = 20, stateid_bytes = 16, sequence_result_bytes = 32;

response checked_response(std::string record) {
  response got;
  got.record = std::make_unique<const std::string>(std::move(record));
  auto& in = got.in = rpc::reader(*got.record);
  in.u64();   // the xid and the message type
  in.u32(0);  // the call was accepted
  in.u32();
  in.opaque();
  in.u32(0);  // and executed
  const auto status = static_cast<files::Error>(in.u32());
  files::require(status == files::OK, status);
  in.opaque();
  in.u32();
  return got;
}

/// Passes the result of PUTFH, and lets `parse` read the others.
template <class Parse>
auto parsed(task<response> call, Parse parse) -> task<std::invoke_result_t<Parse, response&>> {
  auto got = co_await call;
  got.next();
  co_return parse(got);
}

remote_file handle_after_lookup(response& got) {
  got.next();
  return {got.next().text()};
}

/// The seqid 0 stands for the current one.
std::string any_version_of(rpc::reader& stateid) {
  return std::string(stateid.fixed(stateid_bytes)).replace(0, 4, 4, '\0');
}

/// Returns the stateid, or nothing.
std::string delegation_in(rpc::reader& in) {
  constexpr std::uint32_t contention = 1, no_resources = 2;
  const auto type = in.u32();
  if (type == no_delegation_because)
    if (const auto why = in.u32(); why == contention || why == no_resources) in.flag();
  if (type != read_delegation) return {};
  std::string state(in.fixed(stateid_bytes));
  in.fixed(16);  // whether it is recalled, and an access control entry
  in.opaque();
  return state;
}

void write_mode(rpc::writer& out, std::uint32_t mode) {
  write_bitmap(out, bitmap_of({attr::mode}));
  out.u32(4).u32(mode);
}

}  // namespace

request on(const remote_file& file) {
  request made;
  made.add(op::putfh).opaque(file.handle);
  return made;
}

// Clients begin at different transaction ids, because `explain` finds calls by them.
client::client(transport send, std::string name, std::uint64_t boot)
    : send_(std::move(send)),
      name_(std::move(name)),
      boot_(boot),
      xid_(crc32c(name_ + std::to_string(boot))) {}

coro::async<std::string> client::exchange(const request& first, const request& rest) {
  rpc::writer out;
  out.u32(++xid_).u32(0).u32(rpc_version).u32(program).u32(version).u32(compound_procedure);
  out.u32(auth_sys).opaque(rpc::writer().u32(0).opaque(name_).u32(uid).u32(gid).u32(0).bytes);
  out.u32(auth_none).opaque("");
  out.opaque("").u32(minor).u32(first.operations + rest.operations);
  out.fixed(first.out.bytes).fixed(rest.out.bytes);
  return coro::async<std::string>{[this, record = std::move(out.bytes)](auto done) mutable {
    send_(std::move(record), std::move(done));
  }};
}

task<response> client::call_without_session(request what) {
  auto sending = exchange({}, what);
  auto record = co_await sending;
  co_return checked_response(std::move(record));
}

task<response> client::call(request what) {
  const auto number = std::ranges::find(slots_, false, &slot::is_busy) - slots_.begin();
  files::require(number < files::slots_max, files::ERR_BADSLOT);
  auto& used = slots_.at(number);
  used.is_busy = true;
  request first;
  first.add(op::sequence).fixed(session_).u32(++used.sequence).u32(number).u32(number).flag(false);
  auto sending = exchange(first, what);
  auto record = co_await sending;
  used.is_busy = false;
  auto got = checked_response(std::move(record));
  got.next().fixed(sequence_result_bytes);
  status_flags = got.in.u32();
  co_return got;
}

task<void> client::run(request what) { co_await call(std::move(what)); }

task<void> client::create_session() {
  request identify, create;
  identify.add(op::exchange_id).u64(boot_).opaque(name_).u32(0).u32(0).u32(0);
  auto got = co_await call_without_session(identify);
  id_ = got.next().u64();
  auto& out = create.add(op::create_session).u64(id_).u32(got.in.u32());
  out.u32(takes_callbacks ? with_back_channel : 0);
  for (const auto bytes : {io_bytes_max + 1024, 4096U})  // the fore channel and the back channel
    out.u32(0).u32(bytes).u32(bytes).u32(4096).u32(16).u32(files::slots_max).u32(0);
  out.u32(0).u32(1).u32(auth_none);
  got = co_await call_without_session(create);
  session_ = got.next().fixed(16);
  slots_ = {};
}

task<remote_file> client::mount(std::string bucket) {
  request reclaim, walk;
  // A new client id ends after a lease without a session, which an outage can take.
  for (auto has_session = false; !has_session;)
    try {
      co_await create_session();
      has_session = true;
    } catch (const files::refusal& why) {
      if (why.code != files::ERR_STALE_CLIENTID) throw;
    }
  reclaim.add(op::reclaim_complete).flag(false);
  try {
    co_await run(reclaim);
  } catch (const files::refusal& why) {
    if (why.code != files::ERR_COMPLETE_ALREADY) throw;
  }
  walk.add(op::putrootfh);
  walk.add(op::lookup).opaque(bucket);
  walk.add(op::getfh);
  auto got = co_await call(walk);
  got.next();
  co_return handle_after_lookup(got);
}

task<void> client::unmount() {
  request session, identity;
  session.add(op::destroy_session).fixed(session_);
  identity.add(op::destroy_clientid).u64(id_);
  co_await call_without_session(session);
  co_await call_without_session(identity);
}

task<remote_file> client::look_up(const remote_file& directory, std::string_view name) {
  auto what = on(directory);
  what.add(op::lookup).opaque(name);
  what.add(op::getfh);
  return parsed(call(what), handle_after_lookup);
}

task<files::Inode> client::stat(const remote_file& file) {
  auto what = on(file);
  write_bitmap(what.add(op::getattr),
               bitmap_of({attr::type, attr::change, attr::size, attr::fileid, attr::mode,
                          attr::numlinks, attr::owner, attr::owner_group, attr::space_used}));
  return parsed(call(what), [](response& got) {
    read_bitmap(got.next());
    rpc::reader in(got.in.opaque());
    files::Inode inode;
    inode.set_type(static_cast<files::Type>(in.u32()));
    inode.set_change(in.u64());
    inode.set_size(in.u64());
    inode.set_number(in.u64());
    inode.set_mode(in.u32());
    inode.set_links(in.u32());
    inode.set_uid(std::stoul(in.text()));
    inode.set_gid(std::stoul(in.text()));
    inode.set_used(in.u64());
    return inode;
  });
}

task<directory_page> client::list(const remote_file& directory, std::uint64_t cookie,
                                  std::uint32_t bytes) {
  auto what = on(directory);
  write_bitmap(what.add(op::readdir).u64(cookie).u64(0).u32(bytes).u32(bytes), {});
  return parsed(call(what), [](response& got) {
    directory_page page;
    for (got.next().u64(); got.in.flag(); got.in.opaque()) {
      page.cookie = got.in.u64();
      page.names.push_back(got.in.text());
      read_bitmap(got.in);
    }
    if (got.in.flag()) page.cookie = 0;
    return page;
  });
}

task<remote_file> client::mkdir(const remote_file& directory, std::string_view name,
                                std::uint32_t mode) {
  auto what = on(directory);
  write_mode(what.add(op::create).u32(files::DIRECTORY).opaque(name), mode);
  what.add(op::getfh);
  return parsed(call(what), [](response& got) {
    got.next().fixed(change_info_bytes);
    read_bitmap(got.in);
    return remote_file{got.next().text()};
  });
}

task<void> client::link(const remote_file& file, const remote_file& directory,
                        std::string_view name) {
  auto what = on(file);
  what.add(op::savefh);
  what.add(op::putfh).opaque(directory.handle);
  what.add(op::link).opaque(name);
  return run(what);
}

task<void> client::rename(const remote_file& from, std::string_view name, const remote_file& to,
                          std::string_view new_name) {
  auto what = on(from);
  what.add(op::savefh);
  what.add(op::putfh).opaque(to.handle);
  what.add(op::rename).opaque(name).opaque(new_name);
  return run(what);
}

task<void> client::remove(const remote_file& directory, std::string_view name) {
  auto what = on(directory);
  what.add(op::remove).opaque(name);
  return run(what);
}

task<remote_file> client::open(const remote_file& at, std::string_view name,
                               const open_options& how) {
  const auto creates = how.create && !name.empty();
  auto what = on(at);
  auto& out = what.add(op::open).u32(0).u32(how.access | how.wish).u32(how.deny).u64(id_);
  out.opaque(std::to_string(uid)).flag(creates);
  if (creates) out.u32(*how.create);
  if (creates && how.create >= exclusive) out.u64(id_ + xid_);
  if (creates && how.create != exclusive) write_mode(out, how.mode);
  name.empty() ? out.u32(claim_handle) : out.u32(claim_name).opaque(name);
  what.add(op::getfh);
  return parsed(call(what), [](response& got) {
    const auto seqid = rpc::reader(got.next()).u32();
    const auto state = any_version_of(got.in);
    got.in.fixed(change_info_bytes + 4);
    read_bitmap(got.in);
    const auto delegation = delegation_in(got.in);
    return remote_file{got.next().text(), state, delegation, seqid};
  });
}

task<void> client::close(remote_file file) {
  const auto request_with = [&](const std::string& state) {
    auto what = on(file);
    what.add(op::close).u32(0).fixed(state);
    return what;
  };
  if (file.seqid != 0) try {
      auto closing = run(request_with(rpc::writer().u32(file.seqid).bytes + file.state.substr(4)));
      co_await closing;
      co_return;
    } catch (const files::refusal& why) {
      if (why.code != files::ERR_OLD_STATEID) throw;
    }
  auto closing = run(request_with(file.state));
  co_await closing;
}

task<void> client::return_delegation(const remote_file& file) {
  auto what = on(file);
  what.add(op::delegreturn).fixed(file.delegation);
  return run(what);
}

task<void> client::bind() {
  request what;
  what.add(op::bind_conn_to_session).fixed(session_).u32(both_channels).flag(false);
  co_await call_without_session(what);
}

task<std::string> client::read(const remote_file& file, std::uint64_t offset,
                               std::uint32_t length) {
  auto what = on(file);
  what.add(op::read).fixed(file.state).u64(offset).u32(length);
  return parsed(call(what), [](response& got) {
    got.next().flag();
    return got.in.text();
  });
}

task<void> client::write(const remote_file& file, std::uint64_t offset, std::string_view bytes) {
  auto what = on(file);
  what.add(op::write).fixed(file.state).u64(offset).u32(file_sync).opaque(bytes);
  return parsed(call(std::move(what)), [size = bytes.size()](response& got) {
    files::require(got.next().u32() == size && got.in.u32() == file_sync, files::ERR_IO);
  });
}

task<void> client::truncate(const remote_file& file, std::uint64_t size) {
  auto what = on(file);
  write_bitmap(what.add(op::setattr).fixed(file.state), bitmap_of({attr::size}));
  what.out.u32(8).u64(size);
  return run(what);
}

task<remote_file> client::lock(const remote_file& file, std::uint64_t offset, std::uint64_t length,
                               lock_type type) {
  auto what = on(file);
  what.add(op::lock).u32(type).flag(false).u64(offset).u64(length);
  what.out.flag(true).u32(0).fixed(file.state).u32(0).u64(id_).opaque("locks");
  return parsed(call(what), [handle = file.handle](response& got) {
    return remote_file{handle, any_version_of(got.next())};
  });
}

task<void> client::unlock(const remote_file& locked, std::uint64_t offset, std::uint64_t length) {
  auto what = on(locked);
  what.add(op::locku).u32(write_lock).u32(0).fixed(locked.state).u64(offset).u64(length);
  return run(what);
}

}  // namespace dunlin::nfs
