#include "apps/dunlin/kept_layout.hpp"

#include <fstream>
#include <sstream>

namespace dunlin::commands {

std::optional<assembly::layout> kept_layout(const topology::node& of) {
  std::ifstream in{of.folder + "/" + assembly::layout_file(), std::ios::binary};
  std::ostringstream bytes;
  if (!in || !(bytes << in.rdbuf())) return {};
  return assembly::parse_layout(bytes.str());
}

std::optional<assembly::layout> newest_kept_layout(const topology::cluster& of) {
  std::optional<assembly::layout> newest;
  for (const auto& node : of.nodes)
    if (auto kept = kept_layout(node); kept && (!newest || kept->epoch() > newest->epoch()))
      newest = std::move(kept);
  return newest;
}

}  // namespace dunlin::commands
