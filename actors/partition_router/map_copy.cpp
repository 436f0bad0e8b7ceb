#include "actors/partition_router/map_copy.hpp"

#include "messages/cluster_map.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin {

map_copy::base map_copy::offer(v1::PartitionQuery& query) const {
  if (!query.has_get_cluster_map() || !newest_) return nullptr;
  query.mutable_get_cluster_map()->set_known_tick(newest_->tick());
  return newest_;
}

void map_copy::complete(const base& offered, v1::QueryReply& reply) {
  if (offered && (reply.unchanged() || !reply.map_changes().empty())) {
    auto map = *offered;
    for (const auto& step : reply.map_changes()) {
      DUNLIN_REACHED("router.map_changed_by_steps");
      map = maps::changed(std::move(map), step);
      map.set_tick(step.changed().tick());
    }
    *reply.mutable_cluster_map() = std::move(map);
    reply.clear_unchanged();
    reply.clear_map_changes();
  }
  if (reply.has_cluster_map() && (!newest_ || newest_->tick() != reply.cluster_map().tick()))
    newest_ = std::make_shared<const v1::ClusterMap>(reply.cluster_map());
}

}  // namespace dunlin
