/// The headers of Lua, compiled as C++. lua.hpp would force C linkage, which that library has on
/// Debian 12 but not on Debian 13.
#pragma once

#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
