// Resting partitions and links on demand in whole clusters (docs/decisions/0054 and 0055).
#include "tests/cluster/coherence_fixture.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

std::size_t resting_replicas(virtual_cluster& cluster) {
  std::size_t count = 0;
  for (const auto& name : cluster.nodes()) {
    if (!cluster.runs(name)) continue;
    const auto status = cluster.status(name);
    count += std::ranges::count_if(status.replicas(), &v1::ReplicaStatus::resting);
  }
  return count;
}

/// The regular comparison of replicas wakes a partition for a moment.
bool all_come_to_rest(virtual_cluster& cluster) {
  for (int look = 0; look < 20; ++look) {
    cluster.time().run_for(500ms);
    if (resting_replicas(cluster) == 3 * cluster.partitions().size()) return true;
  }
  return false;
}

/// Returns what all nodes together send in a second.
std::size_t bytes_at_rest(virtual_cluster& cluster) {
  std::size_t sum = 0;
  cluster.network().set_meter(
      [&](const node_id&, std::size_t size, const buffer&) { sum += size; });
  cluster.time().run_for(10s);
  cluster.network().set_meter({});
  return sum / 10;
}

std::string with_partitions(int count) {
  auto text = with_queues(3);
  const std::string one = "partitions = 1";
  return text.replace(text.find(one), one.size(), fmt::format("partitions = {}", count));
}

TEST(RestingPartitions, CostAFewBytesEachAndWakeOneByOne) {
  Coherence world{with_partitions(60)};
  auto& cluster = world.cluster;
  ASSERT_EQ(world.call("n1", "PUT", "/birds"), 200);
  cluster.time().run_for(8s);
  EXPECT_LT(bytes_at_rest(cluster), 40'000U);
  ASSERT_TRUE(all_come_to_rest(cluster));
  ASSERT_EQ(world.call("n2", "PUT", "/birds/dunlin"), 200);
  EXPECT_EQ(resting_replicas(cluster), 3 * 60U);
  cluster.time().run_for(5s);
  ASSERT_TRUE(all_come_to_rest(cluster));
  // Only the leader's own node needs a round of heartbeats for a read.
  for (const auto* node : {"n1", "n2", "n3"})
    EXPECT_EQ(world.call(node, "GET", "/birds/dunlin"), 200);
  EXPECT_EQ(resting_replicas(cluster), 3 * 60U);
}

TEST(RestingPartitions, KeepCachesProvenAndTheirChangesAreHeard) {
  Coherence world{with_partitions(4)};
  ASSERT_EQ(world.call("n1", "PUT", "/birds"), 200);
  ASSERT_TRUE(world.holds("n2", "birds"));
  world.cluster.time().run_for(100s);  // three times the staleness bound
  ASSERT_TRUE(all_come_to_rest(world.cluster));
  EXPECT_FALSE(world.asks("n2", "birds"));
  ASSERT_EQ(world.call("n1", "DELETE", "/birds"), 204);
  world.cluster.time().run_for(500ms);
  EXPECT_FALSE(world.holds("n2", "birds"));
}

TEST(RestingPartitions, ElectNewLeadersUnaskedWhenANodeFallsSilent) {
  Coherence world{with_partitions(12)};
  auto& cluster = world.cluster;
  cluster.time().run_for(12s);
  ASSERT_TRUE(all_come_to_rest(cluster));
  const auto lost = cluster.leader_of(0);
  cluster.crash(lost, true);
  cluster.time().run_for(3 * cluster.topology().options.election);
  for (const auto id : cluster.partitions())
    EXPECT_NE(cluster.leader_of(id), "") << "partition " << id;
  cluster.start(lost);
  EXPECT_TRUE(all_come_to_rest(cluster));
  EXPECT_TRUE(cluster.violations().empty());
}

/// The first three nodes have all roles, and the others only `role`.
std::string many_nodes(int count, const std::string& role = "access") {
  auto text = three_nodes;
  for (int i = 4; i <= count; ++i)
    text += fmt::format(
        "[[node]]\nname = 'n{0}'\nroles = ['{1}']\ncontrol = '127.0.1.{0}:1'\n"
        "bulk = '127.0.1.{0}:2'\nadmin = '127.0.1.{0}:3'\n{2}\n",
        i, role, role == "access" ? fmt::format("s3 = '127.0.1.{}:4'", i) : "");
  return text;
}

std::size_t nodes_that_reach(virtual_cluster& cluster, const node_id& peer) {
  return std::ranges::count_if(cluster.nodes(), [&](const node_id& name) {
    if (!cluster.runs(name)) return false;
    const auto status = cluster.status(name);
    return std::ranges::any_of(
        status.peers(), [&](const auto& one) { return one.node() == peer && one.connected(); });
  });
}

TEST(LargeCluster, KeepsFewLinksAndStillNoticesEachFailureAndReturn) {
  Coherence world{many_nodes(30)};
  auto& cluster = world.cluster;
  ASSERT_EQ(world.call("n17", "PUT", "/birds"), 200);
  cluster.time().run_for(40s);
  EXPECT_LT(cluster.network().open_wires(), 30 * 29 / 4U);
  EXPECT_EQ(nodes_that_reach(cluster, "n20"), 29U);
  cluster.crash("n20");
  cluster.time().run_for(4s);
  EXPECT_EQ(nodes_that_reach(cluster, "n20"), 0U);
  cluster.start("n20");
  cluster.time().run_for(3s);
  EXPECT_EQ(nodes_that_reach(cluster, "n20"), 29U);
  EXPECT_EQ(world.call("n20", "PUT", "/birds/dunlin"), 200);
  EXPECT_EQ(world.call("n29", "GET", "/birds/dunlin"), 200);
}

TEST(LargeCluster, DoesNotAskEveryDatabaseNodeForItsFirstMap) {
  Coherence world{many_nodes(80, "database")};
  EXPECT_LT(world.cluster.network().open_wires(), 80 * 79 / 4U);
}

}  // namespace
}  // namespace dunlin::testkit
