#include "actors/s3_gateway/direct.hpp"

#include "messages/cache_types.hpp"

namespace dunlin::s3 {

task<v1::ClusterMap> cluster_map(context& c) {
  std::string key{cached::cluster_map_key};
  const auto held = co_await c.world.look_up(cached::cluster_map, std::move(key), false);
  if (held && held->record) co_return held->record->cluster_map();
  // Without queues no cache holds it.
  v1::PartitionQuery query;
  query.mutable_get_cluster_map();
  auto route = to_root();
  auto reply = co_await ask(c, std::move(route), std::move(query));
  co_return std::move(*reply.mutable_cluster_map());
}

boost::json::array doors_of(const context& c, const v1::ReplicaSetRecord& set) {
  boost::json::array all;
  const auto& direct = c.world.options().direct;
  for (const auto& node : set.nodes())
    if (const auto url = direct ? direct->door_of(node) : std::string{}; !url.empty())
      all.push_back(boost::json::object{{"node", node}, {"url", url}});
  return all;
}

task<void> answer_json(context& c, const boost::json::object& document) {
  return answer(c, 200, {{"Content-Type", "application/json"}}, boost::json::serialize(document));
}

}  // namespace dunlin::s3
