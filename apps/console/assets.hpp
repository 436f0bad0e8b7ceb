/// ASSETS: the files of the pages. web/build.mjs generates their source.
#pragma once

#include <span>
#include <string_view>

namespace dunlin::console {

struct asset {
  std::string_view path, type, bytes;
};

std::span<const asset> assets();

}  // namespace dunlin::console
