#include "runtime/topology/healing.hpp"

#include "runtime/topology/values.hpp"

#include <fmt/format.h>

namespace dunlin::topology {

healing healing_keys::in_force(std::uint32_t founding_release) const {
  const auto usual =
      founding_release >= release_of_healing_defaults ? recommended_healing : healing{};
  return {lost_after.value_or(usual.lost_after), split_bytes.value_or(usual.split_bytes),
          split_rate.value_or(usual.split_rate), free_min.value_or(usual.free_min)};
}

std::vector<std::string> healing_keys::recommendations() const {
  const auto& best = recommended_healing;
  std::vector<std::string> lines;
  if (!lost_after)
    lines.push_back(fmt::format("cluster.lost_after = \"{}\"", show_duration(best.lost_after)));
  if (!split_bytes)
    lines.push_back(fmt::format("metadata.split_bytes = \"{}\"", show_size(best.split_bytes)));
  if (!split_rate) lines.push_back(fmt::format("metadata.split_rate = {}", best.split_rate));
  if (!free_min) lines.push_back(fmt::format("objects.free_min = {}", best.free_min));
  return lines;
}

}  // namespace dunlin::topology
