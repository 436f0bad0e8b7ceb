// Primitives of lua/clients.lua: S3 sessions, and the history of all calls.
#include "apps/scenario/binding.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>

namespace dunlin::scenario {

using worlds::impossible;

std::vector<topology::endpoint> doors_of(const backstage& of, const std::string& name) {
  const auto& cluster = of.world.cluster();
  std::vector<topology::endpoint> doors;
  if (name == "balancer" && !cluster.find(name)) {
    for (const auto& node : of.world.regions().front().nodes)
      if (node.balancer) doors.push_back(*node.balancer);
    if (doors.empty()) throw impossible("this cluster has no balancer; name an access node");
    return doors;
  }
  const auto node = name.substr(0, name.find('/'));
  of.director.expect_node(node);
  const auto& door = name == node + "/balancer" ? cluster.find(node)->balancer
                     : name == node             ? cluster.find(node)->s3
                                                : std::nullopt;
  if (!door) throw impossible(fmt::format("{} has no such door for S3 clients", name));
  return {*door};
}

namespace {

int open_session(lua_State* lua, backstage& of) {
  const auto number = luaL_checkinteger(lua, 1);
  auto session = of.world.connect(doors_of(of, text_at(lua, 2)));
  of.sessions[number] = std::move(session);
  return 0;
}

int close_session(lua_State* lua, backstage& of) {
  of.sessions.erase(luaL_checkinteger(lua, 1));
  return 0;
}

int send_request(lua_State* lua, backstage& of) {
  const auto session = of.sessions.at(luaL_checkinteger(lua, 1));
  worlds::s3_call call{text_at(lua, 2), text_at(lua, 3), text_at(lua, 4), {}, text_at(lua, 6)};
  const auto signer = texts_at(lua, 7);
  std::tie(call.access_key, call.secret_key, call.region, call.service) =
      std::tie(signer.at(0), signer.at(1), signer.at(2), signer.at(3));
  const auto headers = texts_at(lua, 5);
  for (std::size_t i = 0; i + 1 < headers.size(); i += 2)
    call.headers.push_back({headers[i], headers[i + 1]});
  session->send(std::move(call), [done = callback(lua, of), session,
                                  before = session->connects()](const worlds::s3_answer& said) {
    done(said.status, said.headers, said.body, session->connects() - before);
  });
  return 0;
}

int etag_of(lua_State* lua, backstage&) {
  return give(lua, crypto::hex(crypto::md5::of(text_at(lua, 1))));
}

/// As etag_of, for the body of a put. Only a cluster with NFS can need the bytes again.
int keep_body(lua_State* lua, backstage& of) {
  const auto has_nfs = [](const topology::node& one) { return one.nfs.has_value(); };
  if (std::ranges::none_of(of.world.cluster().nodes, has_nfs)) return etag_of(lua, of);
  return give(lua, of.calls.keep(text_at(lua, 1)));
}

/// Key, words, whether it writes, what, and what it expects: nil: anything; false: nothing.
int called(lua_State* lua, backstage& of) {
  history::call call{text_at(lua, 1), text_at(lua, 2), lua_toboolean(lua, 3) != 0,
                     text_or_none(lua, 4)};
  if (!lua_isnoneornil(lua, 5)) call.expects.emplace(text_or_none(lua, 5));
  return give(lua, of.calls.called(std::move(call), of.world.now()));
}

int answered(lua_State* lua, backstage& of) {
  static constexpr const char* outcomes[] = {"unknown",  "done",   "no effect",
                                             "mismatch", "absent", nullptr};
  of.calls.answered(static_cast<std::size_t>(luaL_checkinteger(lua, 1)),
                    static_cast<history::outcome>(luaL_checkoption(lua, 2, nullptr, outcomes)),
                    text_or_none(lua, 3), text_at(lua, 4), of.world.now(), seconds_at(lua, 5));
  return 0;
}

/// Returns a number for the time at which a listing begins.
int begin_listing(lua_State* lua, backstage& of) {
  lua_pushinteger(lua, of.calls.in_order(of.world.now()).count());
  return 1;
}

/// Takes a path, its keys, words, and that number.
int listed(lua_State* lua, backstage& of) {
  of.calls.listed(text_at(lua, 1), texts_at(lua, 2), text_at(lua, 3),
                  history::time(luaL_checkinteger(lua, 4)), of.world.now());
  return 0;
}

int leave_out(lua_State* lua, backstage& of) {
  of.calls.leave_out(text_at(lua, 1), text_at(lua, 2));
  return 0;
}

int written_keys(lua_State* lua, backstage& of) { return give(lua, of.calls.written_keys()); }

constexpr luaL_Reg of_clients[] = {
    {"answered", bound<answered>},           {"called", bound<called>},
    {"close_session", bound<close_session>}, {"etag_of", bound<etag_of>},
    {"keep_body", bound<keep_body>},         {"leave_out", bound<leave_out>},
    {"open_session", bound<open_session>},   {"send", bound<send_request>},
    {"begin_listing", bound<begin_listing>}, {"listed", bound<listed>},
    {"written_keys", bound<written_keys>},   {nullptr, nullptr},
};

}  // namespace

const luaL_Reg* client_primitives() { return of_clients; }

}  // namespace dunlin::scenario
