// Primitives of lua/files.lua: NFS clients.
#include "apps/scenario/binding.hpp"
#include "runtime/nfs/acls.hpp"
#include "runtime/nfs/client.hpp"

#include <unistd.h>

#include <list>

namespace dunlin::scenario {

using texts = std::vector<std::string>;

class nfs_mount : public std::enable_shared_from_this<nfs_mount> {
public:
  using on_answer =
      std::function<void(const std::string& status, const texts&, const std::string& id)>;

  nfs_mount(worlds::world& world, lock_history& locks, const std::string& name, std::uint64_t boot)
      : client([this](auto record, auto done) { send(std::move(record), std::move(done)); }, name,
               boot),
        world_(world),
        locks_(locks) {
    client.minor = 2;
  }

  /// Open calls are repeated on the new connection.
  void connect(const std::vector<topology::endpoint>& addresses) {
    sender_ = world_.connect_rpc(addresses);
    for (auto& [record, done] : std::exchange(open_, {}))
      send(record, std::move(done));
  }

  /// Answers once. A call that takes too long goes on, and may still have its effect.
  void start(coro::task<texts> work, on_answer done) {
    running_.remove_if([](const auto& one) { return one.done(); });
    const on_answer once = [&world = world_, left = std::make_shared<on_answer>(std::move(done))](
                               const auto&... said) {
      if (*left) world.after({}, std::bind_front(std::exchange(*left, nullptr), said...));
    };
    const auto id = nfs::request_id(client.last_xid() + 1);
    world_.after(worlds::s3_session::answer_timeout, [once, id] { once("no answer", {}, id); });
    const auto until = world_.now() + world_.cluster().options.nfs.lease;
    const auto noting = [this, once, until](const std::string& status, const auto&... rest) {
      if (status == "OK") locks_.renewed(who.number, until, world_.now());
      once(status, rest...);
    };
    running_.emplace_back(report(std::move(work), noting, id)).start();
  }

  void renew_regularly();

  nfs::client client;
  nfs_record::caller who;

private:
  void send(std::string record, std::function<void(std::string)> done) {
    open_[record] = std::move(done);
    sender_(record, [weak = weak_from_this(), record](std::string reply) {
      if (const auto self = weak.lock())
        if (const auto call = self->open_.extract(record)) call.mapped()(std::move(reply));
    });
  }

  static coro::task<void> report(coro::task<texts> work, on_answer done, std::string id) {
    texts values;
    auto status = files::OK;
    try {
      values = co_await work;
    } catch (const files::refusal& why) {
      status = why.code;
    } catch (const rpc::bad_xdr&) {
      status = files::ERR_BADXDR;
    }
    done(Error_Name(status), values, id);
  }

  worlds::world& world_;
  lock_history& locks_;
  worlds::rpc_sender sender_;
  std::map<std::string, std::function<void(std::string)>> open_;  // by record
  std::list<coro::task<void>> running_;
};

namespace {

texts texts_of(const nfs::remote_file& file) { return {file.state + file.handle, file.delegation}; }
texts texts_of(std::string bytes) { return {std::move(bytes)}; }

texts texts_of(const files::Inode& file) {
  using std::to_string;
  return {Type_Name(file.type()),  to_string(file.size()), to_string(file.mode()),
          to_string(file.links()), to_string(file.uid()),  to_string(file.number()),
          to_string(file.change())};
}

template <class T>
coro::task<texts> as_texts(coro::task<T> work) {
  if constexpr (std::is_void_v<T>) {
    co_await work;
    co_return texts();
  } else {
    auto value = co_await work;
    co_return texts_of(std::move(value));
  }
}

coro::task<texts> list_all(nfs::client& client, nfs::remote_file directory) {
  texts names;
  std::uint64_t cookie = 0;
  do {
    const auto page = co_await client.list(directory, cookie);
    names.insert(names.end(), page.names.begin(), page.names.end());
    cookie = page.cookie;
  } while (cookie != 0);
  co_return names;
}

coro::task<texts> punch_hole(nfs::client& client, nfs::remote_file file, std::uint64_t offset,
                             std::uint64_t length) {
  auto request = nfs::on(file);
  request.add(nfs::op::deallocate).fixed(file.state).u64(offset).u64(length);
  co_await client.call(std::move(request));
  co_return texts();
}

/// The first word names the function of the client, and the others are its arguments.
coro::task<texts> call_named(nfs::client& client, const texts& words) {
  const auto file = [&](std::size_t at) {
    return nfs::remote_file{words.at(at).substr(stateid_bytes),
                            words.at(at).substr(0, stateid_bytes)};
  };
  const auto number = [&](std::size_t at) { return std::stoull(words.at(at)); };
  const auto& verb = words.at(0);
  if (verb == "mount") return as_texts(client.mount(words.at(1)));
  if (verb == "unmount") return as_texts(client.unmount());
  if (verb == "look_up") return as_texts(client.look_up(file(1), words.at(2)));
  if (verb == "stat") return as_texts(client.stat(file(1)));
  if (verb == "acl") return as_texts(nfs::get_acl(client, file(1)));
  if (verb == "set_acl") return as_texts(nfs::set_acl(client, file(1), words.at(2)));
  if (verb == "list") return list_all(client, file(1));
  if (verb == "mkdir") return as_texts(client.mkdir(file(1), words.at(2)));
  if (verb == "link") return as_texts(client.link(file(1), file(2), words.at(3)));
  if (verb == "rename") return as_texts(client.rename(file(1), words.at(2), file(3), words.at(4)));
  if (verb == "remove") return as_texts(client.remove(file(1), words.at(2)));
  if (verb == "open r")
    return as_texts(client.open(file(1), words.at(2), {std::nullopt, files::share_read}));
  if (verb == "open w") return as_texts(client.open(file(1), words.at(2)));
  if (verb == "open x") return as_texts(client.open(file(1), words.at(2), {nfs::guarded}));
  if (verb == "close") return as_texts(client.close(file(1)));
  if (verb == "read") return as_texts(client.read(file(1), number(2), number(3)));
  if (verb == "write") return as_texts(client.write(file(1), number(2), words.at(3)));
  if (verb == "truncate") return as_texts(client.truncate(file(1), number(2)));
  if (verb == "punch") return punch_hole(client, file(1), number(2), number(3));
  if (verb == "lock") return as_texts(client.lock(file(1), number(2), number(3)));
  if (verb == "unlock") return as_texts(client.unlock(file(1), number(2), number(3)));
  throw std::logic_error("an NFS client cannot " + verb);
}

std::vector<topology::endpoint> nfs_addresses(const backstage& of, const std::string& name) {
  const auto is_any = name == "balancer" && !of.world.cluster().find(name);
  if (!is_any) of.director.expect_node(name);
  std::vector<topology::endpoint> all;
  for (const auto& node : (is_any ? of.world.regions().front() : of.world.cluster()).nodes)
    if (node.nfs && (is_any ? node.balancer.has_value() : node.name == name))
      all.push_back(*node.nfs);
  if (all.empty())
    throw worlds::impossible(is_any ? "no balancer has an nfs address"
                                    : name + " has no nfs address");
  return all;
}

/// Takes a number, a node, a boot count, a user id, a bucket, and whether it takes delegations. A
/// known number keeps its session.
int connect_nfs(lua_State* lua, backstage& of) {
  const auto number = luaL_checkinteger(lua, 1);
  const auto addresses = nfs_addresses(of, text_at(lua, 2));
  if (const auto known = of.mounts.find(number); known != of.mounts.end()) {
    known->second->connect(addresses);
    known->second->who.node = text_at(lua, 2);
    return 0;
  }
  // The name decides the ids of the requests, so a random one would keep a seed from replaying.
  const auto shell = of.world.simulated() ? of.options.seed : of.options.holder;
  const auto made = std::make_shared<nfs_mount>(of.world, of.nfs_calls.locks,
                                                fmt::format("shell {:x}/{}", shell, number),
                                                luaL_checkinteger(lua, 3));
  made->client.uid = made->client.gid = luaL_checkinteger(lua, 4);
  made->client.takes_callbacks = lua_toboolean(lua, 6) != 0;
  made->who = {number, "/" + text_at(lua, 5) + "/", text_at(lua, 2)};
  made->connect(addresses);
  made->renew_regularly();
  of.mounts[number] = made;
  return 0;
}

int drop_nfs(lua_State* lua, backstage& of) {
  of.nfs_calls.locks.may_have_left(luaL_checkinteger(lua, 1));
  of.mounts.erase(luaL_checkinteger(lua, 1));
  return 0;
}

nfs_mount& mount_at(lua_State* lua, backstage& of) {
  const auto found = of.mounts.find(luaL_checkinteger(lua, 1));
  if (found == of.mounts.end())
    throw worlds::impossible("this NFS client has crashed or unmounted");
  return *found->second;
}

int call_nfs(lua_State* lua, backstage& of) {
  auto& mount = mount_at(lua, of);
  const auto words = texts_at(lua, 2);
  auto work = call_named(mount.client, words);
  mount.start(std::move(work),
              [&of, record = of.nfs_calls.called(mount.who, words, of.world.now()),
               done = callback(lua, of)](const auto& status, const texts& values, const auto& id) {
                record(status, values, of.world.now());
                done(status, values, id);
              });
  return 0;
}

int leave_out_mounts(lua_State* lua, backstage& of) {
  of.calls.leave_out_mounts(text_at(lua, 1));
  return 0;
}

int note_new_bucket(lua_State* lua, backstage& of) {
  of.calls.note_new_bucket(text_at(lua, 1));
  return 0;
}

int mounted_buckets(lua_State* lua, backstage& of) {
  return give(lua, of.calls.mounted_buckets(!of.world.simulated()));
}

int has_reserved_ports(lua_State* lua, backstage& of) {
  lua_pushboolean(lua, static_cast<int>(of.world.simulated() || ::geteuid() == 0));
  return 1;
}

constexpr luaL_Reg of_files[] = {
    {"call_nfs", bound<call_nfs>},
    {"connect_nfs", bound<connect_nfs>},
    {"drop_nfs", bound<drop_nfs>},
    {"has_reserved_ports", bound<has_reserved_ports>},
    {"leave_out_mounts", bound<leave_out_mounts>},
    {"mounted_buckets", bound<mounted_buckets>},
    {"note_new_bucket", bound<note_new_bucket>},
    {nullptr, nullptr},
};

}  // namespace

void nfs_mount::renew_regularly() {
  world_.after(world_.cluster().options.nfs.lease / 3, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    if (self->open_.empty()) self->start(as_texts(self->client.renew()), nullptr);
    self->renew_regularly();
  });
}

const luaL_Reg* file_primitives() { return of_files; }

}  // namespace dunlin::scenario
