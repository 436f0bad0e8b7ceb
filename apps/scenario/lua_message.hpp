/// LUA MESSAGE: Protobuf messages as Lua tables. Enums go by name, bytes are strings, a message
/// that is not set is nil. Numbers beyond 2^63 wrap around, as Lua's own do.
#pragma once

#include <google/protobuf/message.h>

#include <memory>
#include <string>

struct lua_State;

namespace dunlin::scenario {

/// By its name without the package; null: there is none.
std::unique_ptr<google::protobuf::Message> new_message(const std::string& name);

/// Its metatable has `__name` and `fields` (a list of {name, type}), and makes reading a field that
/// the message does not have an error.
void push_message(lua_State* lua, const google::protobuf::Message& from);

/// The list of {name, type}: the type of a message by its name, else as in a .proto file.
void push_fields(lua_State* lua, const google::protobuf::Descriptor& of);

/// Throws std::invalid_argument, which names the field and offers the nearest right name.
void read_message(lua_State* lua, int table, google::protobuf::Message& into);

}  // namespace dunlin::scenario
