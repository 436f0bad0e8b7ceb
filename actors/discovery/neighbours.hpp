/// NEIGHBOURS: the few nodes with which a daemon of a large cluster gossips, and which it watches
/// (docs/decisions/0055).
#pragma once

#include "actors/discovery/member_table.hpp"

#include <string>
#include <vector>

namespace dunlin::discovery {

/// Returns the nodes before and after `self` on each ring: about log2(nodes) names, ascending. Two
/// daemons with the same view choose each other, and a join changes only the newcomer's neighbours.
/// A neighbour that is gone or unheard stays in the list, and another node is added in its place.
std::vector<std::string> neighbours_of(const member_table& view, const std::string& self);

}  // namespace dunlin::discovery
