// Primitives of lua/actors.lua and lua/watches.lua: nodes, leaders, messages by name.
#include "apps/scenario/binding.hpp"
#include "apps/worlds/explain.hpp"
#include "messages/cluster_map.hpp"
#include "messages/scratch.hpp"
#include "runtime/topology/spelling.hpp"

#include <fmt/format.h>

namespace dunlin::scenario {

namespace {

using worlds::impossible;

int expect_node(lua_State* lua, backstage& of) {
  of.director.expect_node(text_at(lua, 1));
  return 0;
}

int nodes_with(lua_State* lua, backstage& of) {
  const auto wanted = text_or_none(lua, 1);
  if (!wanted) return give(lua, of.director.nodes());
  std::vector<std::string> roles;
  for (const auto role : topology::all_roles) {
    if (roles.emplace_back(to_string(role)) != *wanted) continue;
    auto names = of.director.nodes();
    std::erase_if(names, [&](const auto& name) {
      return !of.world.cluster().find(name)->roles.contains(role);
    });
    return give(lua, names);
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
  const auto region = text_at(lua, 2);
  of.director.find_leader(static_cast<partition_id>(partition), callback(lua, of), region);
  return 0;
}

int region_of(lua_State* lua, backstage& of) {
  return give(lua, of.world.region_of(text_at(lua, 1)));
}

int scratch_bucket(lua_State* lua, backstage&) {
  return give(lua, scratch::bucket_of(text_at(lua, 1)));
}

/// Takes an encoded cluster map, a bucket's id and a key.
int owner(lua_State* lua, backstage&) {
  v1::ClusterMap map;
  const auto* found = map.ParseFromString(text_at(lua, 1))
                          ? maps::owner(map, spot::of(text_at(lua, 2), text_at(lua, 3)))
                          : nullptr;
  if (found == nullptr) throw impossible("the cluster has no map yet");
  return give(lua, found->id());
}

int explain(lua_State* lua, backstage& of) {
  const auto id = text_at(lua, 1);
  worlds::explain(of.director, id, callback(lua, of));
  return 0;
}

constexpr luaL_Reg of_actors[] = {
    {"check_ready", bound<check_ready>},
    {"decode", bound<decode>},
    {"encode", bound<encode>},
    {"expect_node", bound<expect_node>},
    {"explain", bound<explain>},
    {"fields", bound<fields>},
    {"region_of", bound<region_of>},
    {"find_leader", bound<find_leader>},
    {"owner", bound<owner>},
    {"inspect", bound<inspect>},
    {"inspect_all", bound<inspect_all>},
    {"nodes_with", bound<nodes_with>},
    {"scratch_bucket", bound<scratch_bucket>},
    {nullptr, nullptr},
};

}  // namespace

const luaL_Reg* actor_primitives() { return of_actors; }

}  // namespace dunlin::scenario
