// The nodes with which a daemon talks: all of them, or its neighbours (docs/decisions/0055).
#include "actors/discovery/discovery_core.hpp"
#include "actors/discovery/neighbours.hpp"

#include <algorithm>

namespace dunlin::discovery {

bool discovery_core::is_neighbour(const node_id& node) const {
  return !is_sparse() || std::ranges::binary_search(neighbours_, node);
}

const member& discovery_core::contact(std::size_t index) const {
  index %= contacts();
  return is_sparse() ? *view_.find(neighbours_[index]) : view_.node(index);
}

// A cluster that has been large stays sparse, as its links do.
void discovery_core::choose_neighbours() {
  neighbours_at_.reset();
  if (!is_sparse() && view_.nodes() <= times_.mesh_nodes_max) return;
  if (now_ < formed_at_) {
    neighbours_at_ = formed_at_;
    if (is_sparse()) return;
  }
  auto next = neighbours_of(view_, name_);
  if (next == neighbours_) return;
  neighbours_ = std::move(next);
  out_.emplace_back(watch{neighbours_});
}

}  // namespace dunlin::discovery
