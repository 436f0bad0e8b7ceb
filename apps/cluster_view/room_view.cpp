#include "apps/cluster_view/room_view.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

namespace dunlin::commands {

namespace {

bool is_full(const node_answer& answer) {
  if (!answer.status) return false;
  const auto full = answer.status->storage.find("full");
  return full != answer.status->storage.end() && full->second != 0;
}

/// Sets in which a page no longer finds a write quorum.
std::uint32_t sets_without_quorum(const topology::cluster& of, const std::set<node_id>& full) {
  std::uint32_t count = 0;
  for (std::uint32_t set = 0; set < of.options.replica_sets; ++set) {
    const auto nodes = of.replica_set_nodes(set);
    const auto left = std::count_if(nodes.begin(), nodes.end(),
                                    [&](const node_id& name) { return !full.contains(name); });
    count += left < of.options.write_quorum;
  }
  return count;
}

}  // namespace

std::optional<room> room_of(const assembly::node_status& status) {
  const auto used = status.storage.find("bytes"), free = status.storage.find("free_bytes");
  if (used == status.storage.end() || free == status.storage.end()) return {};
  return room{used->second, free->second};
}

std::string amount(std::uint64_t bytes) {
  constexpr std::array units{"KiB", "MiB", "GiB", "TiB", "PiB"};
  if (bytes < 1024) return fmt::format("{} B", bytes);
  auto value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  for (; value >= 1023.95 && unit + 1 < units.size(); ++unit)
    value /= 1024;
  return fmt::format("{:.1f} {}", value, units[unit]);
}

std::string want_of_room(const topology::cluster& of, const std::vector<node_answer>& answers) {
  std::set<node_id> full;
  for (std::size_t i = 0; i < std::min(of.nodes.size(), answers.size()); ++i)
    if (is_full(answers[i])) full.insert(of.nodes[i].name);
  const auto lacking = full.empty() ? 0 : sets_without_quorum(of, full);
  constexpr std::uint32_t sets_tried = 3;  // of a write, before it is refused
  if (lacking < std::min(sets_tried, of.options.replica_sets)) return {};
  return fmt::format(
      "{} refused, the disks of {} are full: add disks, or delete objects and wait about ten "
      "minutes for their space",
      lacking == of.options.replica_sets ? "all new objects are" : "some new objects may be",
      fmt::join(full, ", "));
}

}  // namespace dunlin::commands
