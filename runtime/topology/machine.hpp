/// MACHINE: a machine with a list of disks runs one access node, NAME, and one node for each disk,
/// NAME-d1, NAME-d2 and so on (docs/decisions/0077). Only the names tie them together.
#pragma once

#include "runtime/topology/topology.hpp"

#include <algorithm>

namespace dunlin::topology {

inline constexpr std::size_t machine_disks_max = 32;

/// The first disk has the number 1.
inline node_id disk_node_name(const node_id& machine, std::size_t number) {
  return machine + "-d" + std::to_string(number);
}

/// Returns NAME for a name of the form NAME-d1, and otherwise an empty name.
inline node_id machine_in_name(const node_id& name) {
  const auto dash = name.rfind("-d");
  if (dash == node_id::npos || dash + 2 == name.size() ||
      name.find_first_not_of("0123456789", dash + 2) != node_id::npos)
    return {};
  return name.substr(0, dash);
}

inline bool is_disk_node(const cluster& of, const node& one) {
  const auto* machine = of.find(machine_in_name(one.name));
  return machine != nullptr && !machine->roles.contains(role::storage);
}

/// Returns the named node, followed by the nodes of its disks if it has any.
inline std::vector<node> nodes_of_machine(const cluster& of, const node_id& name) {
  std::vector<node> all;
  if (const auto* own = of.find(name)) all.push_back(*own);
  for (const auto& one : of.nodes)
    if (machine_in_name(one.name) == name && is_disk_node(of, one)) all.push_back(one);
  return all;
}

/// Returns whether every storage node is a disk of a machine.
inline bool consists_of_machines(const cluster& of) {
  return std::ranges::all_of(of.nodes, [&](const node& one) {
    return !one.roles.contains(role::storage) || is_disk_node(of, one);
  });
}

}  // namespace dunlin::topology
