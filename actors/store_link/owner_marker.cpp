#include "actors/store_link/owner_marker.hpp"

#include <algorithm>

namespace dunlin::classes {

std::string owner_marker(const cluster_addresses& of) {
  std::string text;
  for (const auto& address : of.all)
    text += address + "\n";
  return text;
}

ownership judge_marker(const std::optional<std::string>& marker, const cluster_addresses& here) {
  if (!marker) return here.has_moved ? ownership::foreign : ownership::own_but_outdated;
  const auto is_listed = [lines = "\n" + *marker](const std::string& address) {
    return lines.find("\n" + address + "\n") != std::string::npos;
  };
  // The file of a partial copy may still name nodes of the original, so only running nodes count.
  if (std::ranges::none_of(here.running, is_listed)) return ownership::foreign;
  return std::ranges::all_of(here.running, is_listed) ? ownership::own
                                                      : ownership::own_but_outdated;
}

}  // namespace dunlin::classes
