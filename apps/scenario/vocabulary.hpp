/// VOCABULARY: the texts of apps/scenario/lua, in the order in which they are run.
#pragma once

#include <string_view>
#include <vector>

namespace dunlin::scenario {

std::vector<std::string_view> vocabulary();

}  // namespace dunlin::scenario
