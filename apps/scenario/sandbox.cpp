#include "apps/scenario/sandbox.hpp"

#include "apps/scenario/lua_api.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <new>
#include <utility>

namespace dunlin::scenario {

namespace {

constexpr int instructions_a_look = 10'000;

/// `coroutine` and `debug` are for the vocabulary; scripts never see these globals.
constexpr luaL_Reg libraries[] = {
    {LUA_GNAME, luaopen_base},       {LUA_COLIBNAME, luaopen_coroutine},
    {LUA_TABLIBNAME, luaopen_table}, {LUA_STRLIBNAME, luaopen_string},
    {LUA_MATHLIBNAME, luaopen_math}, {LUA_UTF8LIBNAME, luaopen_utf8},
    {LUA_DBLIBNAME, luaopen_debug}};

int run_work(lua_State* lua) {
  const auto& work = *static_cast<const std::function<void(lua_State*)>*>(lua_touserdata(lua, 1));
  lua_settop(lua, 0);
  work(lua);
  return 0;
}

}  // namespace

sandbox::sandbox(sandbox_limits limits, std::function<bool()> interrupted)
    : limits_{limits}, interrupted_{std::move(interrupted)}, lua_{lua_newstate(allocate, this)} {
  if (!lua_) throw std::bad_alloc{};
  enter([](lua_State* lua) {
    for (const auto& one : libraries)
      luaL_requiref(lua, one.name, one.func, 1);
  });
}

sandbox::~sandbox() { lua_close(lua_); }

sandbox& sandbox::of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<sandbox*>(self);
}

void* sandbox::allocate(void* self, void* block, std::size_t old_size, std::size_t size) {
  auto& box = *static_cast<sandbox*>(self);
  const auto others = box.bytes_ - (block ? old_size : 0);  // without a block it names a type
  if (size == 0) {
    std::free(block);
    box.bytes_ = others;
    return nullptr;
  }
  const auto bound = box.limits_.bytes_max + box.spare_bytes_;
  if (others + size > box.bytes_ && (size > bound || others + size > bound)) return nullptr;
  auto* moved = std::realloc(block, size);
  if (moved) box.bytes_ = others + size;
  return moved;
}

void sandbox::count_instructions(lua_State* lua) {
  auto& box = of(lua);
  box.instructions_ += instructions_a_look;
  const auto interrupted = box.interrupted_();
  if (box.instructions_ <= box.limits_.instructions_max && !interrupted) return;
  // From now on at every instruction of this task, or a pcall in a loop would go on for ever.
  if (lua != box.lua_) lua_sethook(lua, lua_gethook(lua), LUA_MASKCOUNT, 1);
  // The vocabulary's own turn is short, and tells where the task was.
  else if (box.instructions_ <= 2 * box.limits_.instructions_max)
    return;
  lua_pushstring(lua, interrupted ? "interrupted"
                                  : "it computes too long without waiting; a loop needs a sleep or "
                                    "a call that waits");
  lua_error(lua);
}

std::string sandbox::enter(const std::function<void(lua_State*)>& work) {
  instructions_ = 0;
  lua_sethook(  // coroutines inherit it
      lua_, [](lua_State* lua, lua_Debug*) { count_instructions(lua); }, LUA_MASKCOUNT,
      instructions_a_look);
  lua_pushcfunction(lua_, run_work);
  lua_pushlightuserdata(lua_, const_cast<void*>(static_cast<const void*>(&work)));
  const auto status = lua_pcall(lua_, 1, 0, 0);
  if (status == LUA_OK) return {};
  std::string error = status == LUA_ERRMEM
                          ? fmt::format("it needs more than {} MiB", limits_.bytes_max >> 20)
                      : lua_type(lua_, -1) == LUA_TSTRING ? lua_tostring(lua_, -1)
                                                          : "an error without words";
  lua_settop(lua_, 0);
  return error;
}

void sandbox::make_room() { spare_bytes_ = limits_.bytes_max / 4; }

}  // namespace dunlin::scenario
