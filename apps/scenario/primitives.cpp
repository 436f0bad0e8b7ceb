#include "apps/scenario/primitives.hpp"

#include "apps/scenario/lua_message.hpp"
#include "apps/worlds/explain.hpp"
#include "messages/scratch.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/topology/spelling.hpp"

#include <fmt/format.h>
#include <lua.hpp>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

namespace dunlin::scenario {

namespace {

using namespace std::chrono_literals;
using worlds::fault_plan;
using worlds::impossible;
using worlds::life;

constexpr std::size_t failures_kept_max = 20;
constexpr std::uintmax_t included_bytes_max = 1u << 20;

// ---- values ----

std::string text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const auto* bytes = luaL_checklstring(lua, index, &size);
  return {bytes, size};
}

std::optional<std::string> text_or_none(lua_State* lua, int index) {
  return lua_toboolean(lua, index) != 0 ? std::optional{text_at(lua, index)} : std::nullopt;
}

std::vector<std::string> texts_at(lua_State* lua, int index) {
  std::vector<std::string> all;
  luaL_checktype(lua, index, LUA_TTABLE);
  for (lua_Integer i = 1; lua_rawgeti(lua, index, i) != LUA_TNIL; ++i) {
    all.push_back(text_at(lua, -1));
    lua_pop(lua, 1);
  }
  lua_pop(lua, 1);
  return all;
}

/// The vocabulary has seen to its bounds.
worlds::world::time seconds_at(lua_State* lua, int index) {
  return std::chrono::round<worlds::world::time>(
      std::chrono::duration<double>{luaL_checknumber(lua, index)});
}

void push(lua_State* lua, const std::string& text) {
  lua_pushlstring(lua, text.data(), text.size());
}
void push(lua_State* lua, bool value) { lua_pushboolean(lua, value ? 1 : 0); }
void push(lua_State* lua, std::integral auto number) {
  lua_pushinteger(lua, static_cast<lua_Integer>(number));
}
template <class Rep, class Period>
void push(lua_State* lua, std::chrono::duration<Rep, Period> time) {
  lua_pushnumber(lua, std::chrono::duration<double>{time}.count());
}
void push(lua_State* lua, const google::protobuf::Message& message) { push_message(lua, message); }
void push(lua_State* lua, const std::vector<http::header>& headers) {
  lua_newtable(lua);
  for (auto [name, value] : headers) {
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::tolower(c); });
    push(lua, value);
    lua_setfield(lua, -2, name.c_str());
  }
}
void push(lua_State* lua, const std::vector<std::string>& texts) {
  lua_newtable(lua);
  for (std::size_t i = 0; i < texts.size(); ++i) {
    push(lua, texts[i]);
    lua_rawseti(lua, -2, static_cast<lua_Integer>(i) + 1);
  }
}
void push(lua_State* lua, const worlds::director::answers& by_node) {
  lua_newtable(lua);
  for (const auto& [node, said] : by_node) {
    push(lua, said);
    lua_setfield(lua, -2, node.c_str());
  }
}
template <class Value>
void push(lua_State* lua, const std::optional<Value>& value) {
  value ? push(lua, *value) : lua_pushnil(lua);
}

template <class... Values>
int give([[maybe_unused]] lua_State* lua, const Values&... values) {
  (push(lua, values), ...);
  return sizeof...(values);
}

/// The function that is the last argument, to be called once with any values.
auto callback(lua_State* lua, backstage& of) {
  luaL_checktype(lua, -1, LUA_TFUNCTION);
  lua_pushvalue(lua, -1);
  return [&of, reference = luaL_ref(lua, LUA_REGISTRYINDEX)](const auto&... values) {
    of.enter([&](lua_State* main) {
      lua_rawgeti(main, LUA_REGISTRYINDEX, reference);
      luaL_unref(main, LUA_REGISTRYINDEX, reference);
      lua_call(main, give(main, values...), 0);
    });
  };
}

// ---- the stage ----

int now(lua_State* lua, backstage& of) { return give(lua, of.world.now()); }

int after(lua_State* lua, backstage& of) {
  const auto wait = seconds_at(lua, 1);
  of.world.after(wait, callback(lua, of));
  return 0;
}

int say(lua_State* lua, backstage& of) {
  of.options.say(harmless(text_at(lua, 1)));
  return 0;
}

int finished(lua_State* lua, backstage& of) {
  static constexpr const char* kinds[] = {"done", "failed", "unfit", "incomplete", nullptr};
  const auto kind = static_cast<ending::kind>(luaL_checkoption(lua, 1, nullptr, kinds));
  if (!of.ended) of.ended = {kind, text_or_none(lua, 2).value_or("")};
  return 0;
}

/// With why it does not hold.
int expected(lua_State* lua, backstage& of) {
  ++of.expectations;
  const auto failure = text_or_none(lua, 1);
  if (!failure || ++of.failures_in_all > failures_kept_max) return give(lua, false);
  of.failures.push_back(harmless(*failure));
  return give(lua, true);
}

int suggest(lua_State* lua, backstage&) {
  const auto word = text_at(lua, 1).substr(0, 100);
  const auto known = texts_at(lua, 2);
  auto nearest = word.size() + 1;
  for (const auto& one : known)
    nearest = std::min(nearest, topology::edit_distance(word, one.substr(0, 100)));
  return give(lua, topology::suggest(word, known), nearest);
}

int read_included(lua_State* lua, backstage& of) {
  namespace fs = std::filesystem;
  const auto name = text_at(lua, 1);
  std::error_code error;
  const auto folder = fs::canonical(of.options.folder, error);
  const auto file = fs::canonical(folder / name, error);
  // The same words whether or not it is there: a script learns nothing about other folders.
  if (error || *file.lexically_relative(folder).begin() == ".." || file.extension() != ".lua" ||
      !fs::is_regular_file(file, error) || fs::file_size(file, error) > included_bytes_max)
    throw impossible(fmt::format(
        "'{}' is no .lua file of at most 1 MiB in or below the scenario's folder", name));
  std::ostringstream text;
  text << std::ifstream{file}.rdbuf();
  return give(lua, text.str());
}

int save(lua_State* lua, backstage& of) {
  if (!of.options.save) throw impossible("only the shell saves its session");
  return give(lua, of.options.save(text_at(lua, 1)));
}

// ---- nodes and actors ----

int expect_node(lua_State* lua, backstage& of) {
  of.director.expect_node(text_at(lua, 1));
  return 0;
}

int nodes_with(lua_State* lua, backstage& of) {
  const auto wanted = text_or_none(lua, 1);
  if (!wanted) return give(lua, of.director.nodes());
  std::vector<std::string> roles;
  for (const auto role : topology::all_roles) {
    if (to_string(role) == *wanted) return give(lua, of.world.cluster().nodes_with(role));
    roles.emplace_back(to_string(role));
  }
  const auto shown = wanted->substr(0, 100);
  throw impossible(
      fmt::format("there is no role '{}'; {}", shown, topology::suggest(shown, roles)));
}

std::unique_ptr<google::protobuf::Message> message_named(lua_State* lua, int index) {
  auto made = new_message(text_at(lua, index));
  if (!made) throw impossible(fmt::format("there is no message '{}'", text_at(lua, index)));
  return made;
}

int encode(lua_State* lua, backstage&) {
  const auto message = message_named(lua, 1);
  read_message(lua, 2, *message);
  return give(lua, message->SerializeAsString());
}

int decode(lua_State* lua, backstage&) {
  const auto message = message_named(lua, 1);
  if (!message->ParseFromString(text_at(lua, 2))) throw impossible("the answer cannot be read");
  return give(lua, *message);
}

/// Nothing if there is no such message.
int fields(lua_State* lua, backstage&) {
  const auto message = new_message(text_at(lua, 1));
  if (message) push_fields(lua, *message->GetDescriptor());
  return message ? 1 : 0;
}

int inspect(lua_State* lua, backstage& of) {
  const auto node = text_at(lua, 1);
  of.director.expect_node(node);
  v1::Inspect wish;
  read_message(lua, 2, wish);
  if (wish.has_ask()) wish.mutable_ask()->set_unsafe(of.options.unsafe);
  if (wish.has_watch()) wish.mutable_watch()->set_watcher(of.options.holder);
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(seconds_at(lua, 3));
  of.world.inspect(node, wish, timeout, callback(lua, of));
  return 0;
}

int inspect_all(lua_State* lua, backstage& of) {
  v1::Inspect wish;
  read_message(lua, 1, wish);
  of.director.ask_all(wish, callback(lua, of));
  return 0;
}

int check_ready(lua_State* lua, backstage& of) {
  of.director.check_ready(callback(lua, of));
  return 0;
}

int find_leader(lua_State* lua, backstage& of) {
  const auto partition = luaL_checkinteger(lua, 1);
  const auto last = of.world.cluster().options.partitions;
  if (partition < 0 || partition > last)
    throw impossible(fmt::format("there is no partition {}; they are 0 to {}", partition, last));
  of.director.find_leader(static_cast<partition_id>(partition), callback(lua, of));
  return 0;
}

int find_bucket(lua_State* lua, backstage& of) {
  const auto name = text_at(lua, 1);
  of.director.find_partition_of_bucket(name, callback(lua, of));
  return 0;
}

int scratch_bucket(lua_State* lua, backstage&) {
  return give(lua, scratch::bucket_of(text_at(lua, 1)));
}

int find_scratch_key(lua_State* lua, backstage& of) {
  const auto id = scratch::bucket_of(text_at(lua, 1));
  of.director.find_partition_of_id(id, callback(lua, of));
  return 0;
}

int explain(lua_State* lua, backstage& of) {
  const auto id = text_at(lua, 1);
  worlds::explain(of.director, id, callback(lua, of));
  return 0;
}

// ---- faults ----

struct fault_wish {
  std::vector<std::string> names;
  double amount = 0;
  std::chrono::milliseconds time() const {
    return std::chrono::milliseconds{std::llround(amount * 1000)};
  }
};

void change_life(fault_plan& plan, const std::vector<node_id>& nodes, const std::set<life>& from,
                 life to) {
  static const std::map<life, std::string_view> words{
      {life::runs, "runs"}, {life::crashed, "is crashed"}, {life::paused, "is paused"}};
  for (const auto& node : nodes) {
    const auto is = plan.life_of(node);
    if (!from.contains(is)) throw impossible(fmt::format("{} {}", node, words.at(is)));
    plan.set_life(node, to);
  }
}

using plan_edit = void (*)(fault_plan&, const fault_wish&);
const std::map<std::string, plan_edit> plan_edits{
    {"crash",
     [](auto& plan, const auto& it) {
       change_life(plan, it.names, {life::runs, life::paused}, life::crashed);
     }},
    {"start",
     [](auto& plan, const auto& it) { change_life(plan, it.names, {life::crashed}, life::runs); }},
    {"pause",
     [](auto& plan, const auto& it) { change_life(plan, it.names, {life::runs}, life::paused); }},
    {"resume",
     [](auto& plan, const auto& it) { change_life(plan, it.names, {life::paused}, life::runs); }},
    {"cut",
     [](auto& plan, const auto& it) {
       for (std::size_t i = 0; i + 1 < it.names.size(); i += 2)
         plan.cut(it.names[i], it.names[i + 1]);
     }},
    {"slow",
     [](auto& plan, const auto& it) {
       plan.slow[it.names.at(0)] = it.time();
       if (it.time() == 0ms) plan.slow.erase(it.names.at(0));
     }},
    {"fill_disk",
     [](auto& plan, const auto& it) { plan.full.insert(it.names.begin(), it.names.end()); }},
    {"drain", [](auto& plan, const auto& it) { plan.drained[it.names.at(0)] = it.time(); }},
    {"lose", [](auto& plan, const auto& it) { plan.cache_update_loss = it.amount; }},
    {"set_cache",  // the type, then keys and values
     [](auto& plan, const auto& it) {
       for (std::size_t i = 1; i + 1 < it.names.size(); i += 2)
         plan.caches[it.names[0]][it.names[i]] = it.names[i + 1];
     }},
    {"heal",
     [](auto& plan, const auto& it) {
       if (it.names.empty()) plan = {};
       for (const auto& node : it.names)
         plan.heal(node);
     }},
};

int change(lua_State* lua, backstage& of) {
  const auto edit = plan_edits.at(text_at(lua, 1));
  const fault_wish wish{texts_at(lua, 2), luaL_checknumber(lua, 3)};
  of.director.change([edit, wish](fault_plan& plan) { edit(plan, wish); }, callback(lua, of));
  return 0;
}

int faults_held(lua_State* lua, backstage& of) { return give(lua, of.director.plan().described()); }

// ---- clients and their history ----

std::vector<topology::endpoint> doors_of(const backstage& of, const std::string& name) {
  const auto& cluster = of.world.cluster();
  std::vector<topology::endpoint> doors;
  if (name == "balancer" && !cluster.find(name)) {
    for (const auto& node : cluster.nodes)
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

int leave_out(lua_State* lua, backstage& of) {
  of.calls.leave_out(text_at(lua, 1));
  return 0;
}

int written_keys(lua_State* lua, backstage& of) { return give(lua, of.calls.written_keys()); }

/// Never `catch (...)`: Lua's own errors and yields are exceptions too.
template <int (*Primitive)(lua_State*, backstage&)>
int bound(lua_State* lua) {
  try {
    return Primitive(lua, *static_cast<backstage*>(lua_touserdata(lua, lua_upvalueindex(1))));
  } catch (const std::exception& why) {
    lua_pushstring(lua, why.what());
  }
  return lua_error(lua);
}

constexpr luaL_Reg primitives[] = {{"after", bound<after>},
                                   {"answered", bound<answered>},
                                   {"called", bound<called>},
                                   {"change", bound<change>},
                                   {"check_ready", bound<check_ready>},
                                   {"close_session", bound<close_session>},
                                   {"decode", bound<decode>},
                                   {"encode", bound<encode>},
                                   {"etag_of", bound<etag_of>},
                                   {"expect_node", bound<expect_node>},
                                   {"expected", bound<expected>},
                                   {"explain", bound<explain>},
                                   {"faults_held", bound<faults_held>},
                                   {"fields", bound<fields>},
                                   {"find_bucket", bound<find_bucket>},
                                   {"find_leader", bound<find_leader>},
                                   {"find_scratch_key", bound<find_scratch_key>},
                                   {"finished", bound<finished>},
                                   {"inspect", bound<inspect>},
                                   {"inspect_all", bound<inspect_all>},
                                   {"leave_out", bound<leave_out>},
                                   {"nodes_with", bound<nodes_with>},
                                   {"now", bound<now>},
                                   {"open_session", bound<open_session>},
                                   {"read_included", bound<read_included>},
                                   {"save", bound<save>},
                                   {"say", bound<say>},
                                   {"scratch_bucket", bound<scratch_bucket>},
                                   {"send", bound<send_request>},
                                   {"suggest", bound<suggest>},
                                   {"written_keys", bound<written_keys>},
                                   {nullptr, nullptr}};

}  // namespace

void backstage::enter(const std::function<void(lua_State*)>& work) {
  if (auto error = box.enter(work); !error.empty() && !ended)
    ended = {ending::kind::failed, std::move(error)};
}

void push_primitives(lua_State* lua, backstage& of) {
  lua_newtable(lua);
  lua_pushlightuserdata(lua, &of);
  luaL_setfuncs(lua, primitives, 1);
  const auto set = [lua](const char* name, const auto& value) {
    push(lua, value);
    lua_setfield(lua, -2, name);
  };
  const auto& settings = of.world.cluster().options;
  const auto& objects = settings.caches.at("object");
  set("seed", of.options.seed);
  set("simulated", of.world.simulated());
  set("is_session", of.options.save != nullptr);
  set("mebibytes_max", of.options.limits.bytes_max >> 20);
  set("partitions", settings.partitions);
  set("objects_validated", objects.validated);
  set("objects_staleness_max", objects.staleness_max);
}

}  // namespace dunlin::scenario
