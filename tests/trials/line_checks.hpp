/// LINE CHECKS: what must hold of balancers and access nodes while their clients rest (B7, B11).
/// Each says what is wrong.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <string>
#include <vector>

namespace dunlin::testkit {

/// Every client's connection has one line and one leg, or is a connection of an access node.
std::vector<std::string> stray_lines(virtual_cluster& cluster);

/// Every move has ended, at both of its ends.
std::vector<std::string> open_moves(virtual_cluster& cluster);

}  // namespace dunlin::testkit
