// Nodes get the changes of the cluster map instead of the whole map (Q3).
#include "messages/cache_types.hpp"
#include "tests/cluster/busy_cluster.hpp"
#include "tests/cluster/topologies.hpp"

#include <gmock/gmock.h>

namespace dunlin::testkit {
namespace {

std::string with_queues_and_many_sets() {
  auto text = topology_of(4, "15m");
  text.replace(text.find("replica_sets = 8"), 16, "replica_sets = 300");
  for (auto at = text.find("\"access\"]"); at != std::string::npos; at = text.find("\"access\"]"))
    text.replace(at, 9, R"("access", "queue"])");
  return text;
}

TEST(MapChanges, Q3ANearCacheFollowsASplitWithoutAWholeMap) {
  const auto seed = seeds(1).front();
  SCOPED_TRACE("seed " + std::to_string(seed));
  virtual_cluster cluster{seed, with_queues_and_many_sets()};
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  cluster.time().run_for(5s);
  const auto split_and_compare = [&](partition_id id) {
    const auto partitions = cluster.layout().partitions_size();
    v1::LayoutOrder split;
    split.set_action(v1::LayoutOrder::SPLIT);
    split.set_partition(id);
    ASSERT_EQ(cluster.order("a1", split).refusal(), "");
    cluster.time().run_for(30s);
    ASSERT_EQ(cluster.layout().partitions_size(), partitions + 1);
    const auto held = cluster.look_up("a2", std::string(cached::cluster_map),
                                      std::string(cached::cluster_map_key));
    ASSERT_TRUE(held && held->record);
    const auto stored = cluster.state(cluster.leader_of(0), 0)->get(table::settings, "cluster_map");
    EXPECT_TRUE(held->record->cluster_map().SerializeAsString() == stored);
  };
  const auto whole_maps = [&] {
    return cluster.counted("a2", "dunlin_partition_router_whole_maps_total");
  };
  split_and_compare(1);
  const auto before = whole_maps();
  EXPECT_GT(before, 0);
  split_and_compare(2);
  EXPECT_EQ(whole_maps(), before);
}

}  // namespace
}  // namespace dunlin::testkit
