/// MAP BOARD: the map that a node works by, once anything in its cluster has moved. It is on the
/// node's disk before it is here. Thread safe.
#pragma once

#include "messages/cluster_map.hpp"

#include <memory>
#include <mutex>
#include <utility>

namespace dunlin {

class map_board {
public:
  /// Null: the cluster is as it was founded, as far as this node knows.
  std::shared_ptr<const v1::ClusterMap> get() const {
    const auto lock = std::scoped_lock{guard_};
    return map_;
  }

  void post(std::shared_ptr<const v1::ClusterMap> map) {
    const auto lock = std::scoped_lock{guard_};
    map_ = std::move(map);
  }

  /// The set is known not to be this node's any more.
  bool has_left(std::uint32_t replica_set, const node_id& node) const {
    const auto map = get();
    const auto* set = map ? maps::find_set(*map, replica_set) : nullptr;
    return set != nullptr && !maps::has(maps::holders(*set), node);
  }

  /// The set's class is being removed, so clients must not add pages to it.
  bool is_closed(std::uint32_t replica_set) const {
    const auto map = get();
    return map && maps::class_state(*map, replica_set) != v1::StorageClass::ACTIVE;
  }

private:
  mutable std::mutex guard_;
  std::shared_ptr<const v1::ClusterMap> map_;
};

}  // namespace dunlin
