#include "apps/scenario/lua_message.hpp"

#include "apps/scenario/lua_api.hpp"
#include "runtime/topology/spelling.hpp"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>

#include <set>
#include <stdexcept>
#include <utility>
#include <vector>

namespace dunlin::scenario {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr int depth_max = 32;  // a table may contain itself
constexpr int stack_slots = 8;

std::string no_such_field(const Descriptor& in, const std::string& name) {
  std::vector<std::string> names;
  for (int i = 0; i < in.field_count(); ++i)
    names.push_back(in.field(i)->name());
  const auto shown = name.substr(0, 100);
  return names.empty() ? in.name() + " has no fields"
                       : fmt::format("{} has no field '{}'; {}", in.name(), shown,
                                     topology::suggest(shown, names));
}

// ---- to Lua ----

void push_text(lua_State* lua, const std::string& text) {
  lua_pushlstring(lua, text.data(), text.size());
}

int missing_field(lua_State* lua) {
  const auto& type = *static_cast<const Descriptor*>(lua_touserdata(lua, lua_upvalueindex(1)));
  if (lua_type(lua, 2) != LUA_TSTRING || type.FindFieldByName(lua_tostring(lua, 2))) return 0;
  push_text(lua, no_such_field(type, lua_tostring(lua, 2)));
  return lua_error(lua);
}

void push_metatable(lua_State* lua, const Descriptor& type) {
  if (luaL_newmetatable(lua, type.full_name().c_str()) == 0) return;
  push_text(lua, type.name());
  lua_setfield(lua, -2, "__name");
  push_fields(lua, type);
  lua_setfield(lua, -2, "fields");
  lua_pushlightuserdata(lua, const_cast<Descriptor*>(&type));
  lua_pushcclosure(lua, missing_field, 1);
  lua_setfield(lua, -2, "__index");
}

/// Of a list the item at `index`.
void push_value(lua_State* lua, const Message& from, const FieldDescriptor* field, int index) {
  const auto& in = *from.GetReflection();
  using reflection = google::protobuf::Reflection;
  const auto get = [&](auto single, auto repeated) -> decltype(auto) {
    return field->is_repeated() ? (in.*repeated)(from, field, index) : (in.*single)(from, field);
  };
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return lua_pushinteger(lua, get(&reflection::GetInt32, &reflection::GetRepeatedInt32));
    case FieldDescriptor::CPPTYPE_INT64:
      return lua_pushinteger(lua, get(&reflection::GetInt64, &reflection::GetRepeatedInt64));
    case FieldDescriptor::CPPTYPE_UINT32:
      return lua_pushinteger(lua, get(&reflection::GetUInt32, &reflection::GetRepeatedUInt32));
    case FieldDescriptor::CPPTYPE_UINT64:
      return lua_pushinteger(lua, static_cast<lua_Integer>(
                                      get(&reflection::GetUInt64, &reflection::GetRepeatedUInt64)));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return lua_pushnumber(lua, get(&reflection::GetDouble, &reflection::GetRepeatedDouble));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return lua_pushnumber(lua, get(&reflection::GetFloat, &reflection::GetRepeatedFloat));
    case FieldDescriptor::CPPTYPE_BOOL:
      return lua_pushboolean(lua, get(&reflection::GetBool, &reflection::GetRepeatedBool));
    case FieldDescriptor::CPPTYPE_ENUM:
      return push_text(lua, get(&reflection::GetEnum, &reflection::GetRepeatedEnum)->name());
    case FieldDescriptor::CPPTYPE_STRING:
      return push_text(lua, get(&reflection::GetString, &reflection::GetRepeatedString));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return push_message(lua, field->is_repeated() ? in.GetRepeatedMessage(from, field, index)
                                                    : in.GetMessage(from, field));
  }
}

// ---- from Lua; the value is on top of the stack ----

[[noreturn]] void wants(const FieldDescriptor& field, std::string_view what) {
  throw std::invalid_argument(
      fmt::format("{}.{} wants {}", field.containing_type()->name(), field.name(), what));
}

template <class Number>
Number whole_number(lua_State* lua, const FieldDescriptor& field) {
  int is_whole = 0;
  const auto number = lua_type(lua, -1) == LUA_TNUMBER ? lua_tointegerx(lua, -1, &is_whole) : 0;
  if (is_whole == 0 || (sizeof(Number) < sizeof number && !std::in_range<Number>(number)))
    wants(field, fmt::format("a whole number that fits {}", field.type_name()));
  return static_cast<Number>(number);
}

double any_number(lua_State* lua, const FieldDescriptor& field) {
  if (lua_type(lua, -1) != LUA_TNUMBER) wants(field, "a number");
  return lua_tonumber(lua, -1);
}

std::string text_for(lua_State* lua, const FieldDescriptor& field) {
  if (lua_type(lua, -1) != LUA_TSTRING) wants(field, "a string");
  std::size_t size = 0;
  const auto* bytes = lua_tolstring(lua, -1, &size);
  if (field.type() == FieldDescriptor::TYPE_STRING &&
      !google::protobuf::internal::IsStructurallyValidUTF8(bytes, static_cast<int>(size)))
    wants(field, "UTF-8");
  return {bytes, size};
}

const google::protobuf::EnumValueDescriptor* enum_value(lua_State* lua,
                                                        const FieldDescriptor& field) {
  const auto& type = *field.enum_type();
  const auto name = text_for(lua, field);
  if (const auto* value = type.FindValueByName(name)) return value;
  std::vector<std::string> names;
  for (int i = 0; i < type.value_count(); ++i)
    names.push_back(type.value(i)->name());
  wants(field, "a name; " + topology::suggest(name.substr(0, 100), names));
}

void read_table(lua_State* lua, Message& into, int depth);

/// Adds it, if the field is a list.
void read_value(lua_State* lua, Message& into, const FieldDescriptor& field, int depth) {
  const auto& in = *into.GetReflection();
  using reflection = google::protobuf::Reflection;
  const auto put = [&](auto set, auto add, auto value) {
    (in.*(field.is_repeated() ? add : set))(&into, &field, std::move(value));
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return put(&reflection::SetInt32, &reflection::AddInt32,
                 whole_number<std::int32_t>(lua, field));
    case FieldDescriptor::CPPTYPE_INT64:
      return put(&reflection::SetInt64, &reflection::AddInt64,
                 whole_number<std::int64_t>(lua, field));
    case FieldDescriptor::CPPTYPE_UINT32:
      return put(&reflection::SetUInt32, &reflection::AddUInt32,
                 whole_number<std::uint32_t>(lua, field));
    case FieldDescriptor::CPPTYPE_UINT64:
      return put(&reflection::SetUInt64, &reflection::AddUInt64,
                 whole_number<std::uint64_t>(lua, field));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return put(&reflection::SetDouble, &reflection::AddDouble, any_number(lua, field));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return put(&reflection::SetFloat, &reflection::AddFloat,
                 static_cast<float>(any_number(lua, field)));
    case FieldDescriptor::CPPTYPE_BOOL:
      if (!lua_isboolean(lua, -1)) wants(field, "true or false");
      return put(&reflection::SetBool, &reflection::AddBool, lua_toboolean(lua, -1) != 0);
    case FieldDescriptor::CPPTYPE_ENUM:
      return put(&reflection::SetEnum, &reflection::AddEnum, enum_value(lua, field));
    case FieldDescriptor::CPPTYPE_STRING:
      return put(&reflection::SetString, &reflection::AddString, text_for(lua, field));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      if (!lua_istable(lua, -1)) wants(field, "a table");
      return read_table(
          lua,
          field.is_repeated() ? *in.AddMessage(&into, &field) : *in.MutableMessage(&into, &field),
          depth + 1);
  }
}

void read_field(lua_State* lua, Message& into, const FieldDescriptor& field, int depth) {
  if (!field.is_repeated()) return read_value(lua, into, field, depth);
  if (!lua_istable(lua, -1)) wants(field, "a list");
  for (lua_Integer i = 1; lua_rawgeti(lua, -1, i) != LUA_TNIL; ++i) {
    read_value(lua, into, field, depth);
    lua_pop(lua, 1);
  }
  lua_pop(lua, 1);
}

void read_table(lua_State* lua, Message& into, int depth) {
  if (depth > depth_max) throw std::invalid_argument("the message is nested too deeply");
  luaL_checkstack(lua, stack_slots, nullptr);
  const auto& type = *into.GetDescriptor();
  std::set<std::string> names;  // sorted: the order of Lua's own differs from run to run
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1))
    names.insert(lua_type(lua, -2) == LUA_TSTRING ? lua_tostring(lua, -2) : "");
  for (const auto& name : names) {
    const auto* field = type.FindFieldByName(name);
    if (!field) throw std::invalid_argument(no_such_field(type, name));
    push_text(lua, name);
    lua_rawget(lua, -2);
    read_field(lua, into, *field, depth);
    lua_pop(lua, 1);
  }
}

}  // namespace

std::unique_ptr<Message> new_message(const std::string& name) {
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
      (name.find('.') == name.npos ? "dunlin.v1." : "dunlin.") + name);
  if (!type) return nullptr;
  return std::unique_ptr<Message>{
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New()};
}

void push_fields(lua_State* lua, const Descriptor& of) {
  lua_createtable(lua, of.field_count(), 0);
  for (int i = 0; i < of.field_count(); ++i) {
    const auto& field = *of.field(i);
    lua_createtable(lua, 0, 2);
    push_text(lua, field.name());
    lua_setfield(lua, -2, "name");
    const auto* inner = field.message_type();
    push_text(lua, inner ? inner->full_name().substr(inner->file()->package().size() + 1)
                         : field.type_name());
    lua_setfield(lua, -2, "type");
    lua_rawseti(lua, -2, i + 1);
  }
}

void push_message(lua_State* lua, const Message& from) {
  luaL_checkstack(lua, stack_slots, nullptr);
  const auto& type = *from.GetDescriptor();
  const auto& in = *from.GetReflection();
  lua_createtable(lua, 0, type.field_count());
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    if (field->has_presence() && !in.HasField(from, field)) continue;
    if (field->is_repeated()) {
      lua_createtable(lua, in.FieldSize(from, field), 0);
      for (int k = 0; k < in.FieldSize(from, field); ++k) {
        push_value(lua, from, field, k);
        lua_rawseti(lua, -2, k + 1);
      }
    } else {
      push_value(lua, from, field, 0);
    }
    lua_setfield(lua, -2, field->name().c_str());
  }
  push_metatable(lua, type);
  lua_setmetatable(lua, -2);
}

void read_message(lua_State* lua, int table, Message& into) {
  luaL_checktype(lua, table, LUA_TTABLE);
  lua_pushvalue(lua, table);
  read_table(lua, into, 0);
  lua_pop(lua, 1);
}

}  // namespace dunlin::scenario
