// What a backup waits for before it begins.
#include "apps/backup/moment.hpp"
#include "apps/backup/restore_run.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/backup_workload.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dunlin::testkit {
namespace {

TEST(Backup, WaitsForASplitThatTakesMinutes) {
  using namespace std::chrono_literals;
  knobs shape;
  shape.topology = three_nodes + "\n[metadata]\npartitions = 1\n";
  shape.wal_segment_bytes = 4U << 10U;  // so a split copies one of these rows at a time
  virtual_cluster cluster(1, shape);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  ASSERT_EQ(cluster.call("n1", "PUT", "/data").status, 200);
  for (auto number = 0; number < 300; ++number)
    ASSERT_EQ(cluster.call("n1", "PUT", fmt::format("/data/z{:0400}", number)).status, 200);
  virtual_surroundings porters(cluster);
  cluster.network().set_faults({.delay_min = 80ms, .delay_max = 80ms});
  v1::LayoutOrder split;
  split.set_action(v1::LayoutOrder::SPLIT);
  split.set_bucket("data");
  split.set_key("z");
  ASSERT_EQ(cluster.order("n1", split).refusal(), "");
  cluster.time().run_for(10s);
  const auto began = cluster.time().now();
  const backup::moment held(porters);
  EXPECT_GT(cluster.time().now() - began, 3min);
  EXPECT_EQ(held.partitions_of(backup::bucket_now(porters, "data").value().id()).size(), 2U);
  EXPECT_THAT(porters.told(), testing::Contains("waiting: a partition is being split or merged"));
}

}  // namespace
}  // namespace dunlin::testkit
