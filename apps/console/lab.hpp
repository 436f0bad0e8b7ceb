/// LAB: a simulated cluster in a browser. Each click is a line of Lua (docs/console.md).
#pragma once

#include "apps/scenario/stage.hpp"

namespace dunlin::console {

/// Serves on a free loopback port until `options.interrupted()`, and gives the link to
/// `options.say`. Returns why it could not begin, or an empty text.
std::string run_lab(worlds::world& world, const scenario::stage_options& options);

}  // namespace dunlin::console
