#include "tests/trials/line_checks.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

std::vector<std::string> stray_lines(virtual_cluster& cluster) {
  std::size_t lines = 0, legs = 0, connections = 0, waiting = 0;
  for (const auto& name : cluster.nodes()) {
    lines += cluster.lines(name);
    legs += cluster.legs(name).open;
    waiting += cluster.legs(name).waiting;
    connections += cluster.connections(name);
  }
  const auto clients = cluster.clients()->connected();
  if (legs == lines && clients == lines + connections - legs && waiting == 0) return {};
  return {fmt::format("{} clients, {} lines, {} legs of {} connections, {} expected", clients,
                      lines, legs, connections, waiting)};
}

std::vector<std::string> open_moves(virtual_cluster& cluster) {
  std::vector<std::string> found;
  for (const auto& name : cluster.nodes())
    for (const auto* side : {"balancer", "admission"})
      if (const auto open = cluster.shown(name, fmt::format("dunlin_{}_moving", side)); open > 0)
        found.push_back(fmt::format("{} moves of the {} of {} have no end", open, side, name));
  return found;
}

}  // namespace dunlin::testkit
