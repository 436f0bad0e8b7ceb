/// OWNER MARKER: an object in a store's folder that lists the addresses of the cluster which may
/// delete pages there. A copy of a cluster has the same rows and keys, but other addresses
/// (docs/decisions/0061). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace dunlin::classes {

/// The addresses of a cluster, as one of its nodes sees them.
struct cluster_addresses {
  std::set<std::string> all;
  std::set<std::string> running;  ///< of this node, and of the peers that it is connected to
  bool has_moved = false;         ///< the cluster map records another address for this node
};

enum class ownership : std::uint8_t {
  own,
  own_but_outdated,  ///< the marker must be written again
  foreign,
};

std::string owner_marker(const cluster_addresses& of);
/// Releases before 18 wrote no marker, so a cluster that has not moved owns a folder without one.
ownership judge_marker(const std::optional<std::string>& marker, const cluster_addresses& here);

}  // namespace dunlin::classes
