/// SANDBOX: a Lua state with bounds on its memory and on how long it computes. It has no library
/// that reaches a file, a process or a clock; lua/library.lua takes away what could not be
/// replayed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

struct lua_State;

namespace dunlin::scenario {

struct sandbox_limits {
  std::size_t bytes_max = 256u << 20;
  std::uint64_t instructions_max = 200'000'000;  ///< of one enter()
};

class sandbox {
public:
  /// `interrupted` is asked now and then while Lua computes.
  sandbox(sandbox_limits limits, std::function<bool()> interrupted);
  sandbox(const sandbox&) = delete;
  sandbox& operator=(const sandbox&) = delete;
  ~sandbox();

  /// The only way in: any use of the state may raise a Lua error. Answers that error; empty: none.
  std::string enter(const std::function<void(lua_State*)>& work);
  /// Some memory beyond the bound, to clear up after a script that has used all of it.
  void make_room();

private:
  static sandbox& of(lua_State* lua);
  static void* allocate(void* self, void* block, std::size_t old_size, std::size_t size);
  static void count_instructions(lua_State* lua);

  sandbox_limits limits_;
  std::function<bool()> interrupted_;
  std::size_t bytes_ = 0, spare_bytes_ = 0;
  std::uint64_t instructions_ = 0;
  lua_State* lua_ = nullptr;
};

}  // namespace dunlin::scenario
