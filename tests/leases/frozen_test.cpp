// With default settings, a node that was frozen with its clocks serves nothing that was replaced.
#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/observe/reached.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

/// Rights are cached for long, so that a node that is cut off still accepts requests.
std::string nodes_with_all_roles(int count, const std::string& metadata = "") {
  auto text = fmt::format(
      "[cluster]\nname = 'frozen'\n[metadata]\npartitions = 1\nreplicas = {0}\n{1}\n"
      "[objects]\nreplicas = {0}\n",
      count, metadata);
  for (const auto* type : {"bucket", "user", "policy"})
    text += fmt::format("[cache.{}]\nstaleness_max = '60s'\n", type);
  for (int number = 1; number <= count; ++number) {
    text += fmt::format(
        "[[node]]\nname = 'n{}'\nroles = ['database', 'storage', 'access', 'queue']\n", number);
    for (int port = 7000 + (10 * number); const auto* key : {"control", "bulk", "admin", "s3"})
      text += fmt::format("{} = '127.0.0.1:{}'\n", key, ++port);
  }
  return text;
}

void write_and_poll(virtual_cluster& cluster, const node_id& through) {
  ASSERT_EQ(cluster.call(through, "PUT", "/work/owner", "", "old").status, 200);
  cluster.time().run_for(2500ms);
  for (int done = 0; done < 10; ++done) {
    ASSERT_EQ(cluster.call(through, "GET", "/work/owner").body, "old");
    cluster.time().run_for(20ms);
  }
}

void start_with_bucket(virtual_cluster& cluster) {
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(20s));
  ASSERT_EQ(cluster.call("n1", "PUT", "/work").status, 200);
}

std::chrono::nanoseconds failover_time(const std::string& metadata, std::chrono::seconds idle) {
  virtual_cluster cluster{1, nodes_with_all_roles(3, metadata)};
  start_with_bucket(cluster);
  const auto leader = cluster.leader_of(1);
  const node_id writer = leader == "n1" ? "n2" : "n1";
  EXPECT_EQ(cluster.call(writer, "PUT", "/work/key", "", "old").status, 200);
  cluster.time().run_for(idle);
  const auto crashed_at = cluster.time().now();
  cluster.crash(leader);
  EXPECT_EQ(cluster.call(writer, "PUT", "/work/key", "", "new").status, 200);
  return cluster.time().now() - crashed_at;
}

TEST(LeaderCrash, OnlyALeaseDelaysTheElectionAfterACrash) {
  for (const auto idle : {0s, 5s}) {  // the partition rests after the second
    EXPECT_LT(failover_time("", idle), 150ms);
    const auto with_leases = failover_time("read_lease = true", idle);
    EXPECT_GT(with_leases, 400ms);
    EXPECT_LT(with_leases, 1100ms);
  }
}

/// The node is cut off when it resumes, so that no peer can tell it of the change first.
std::string read_after_freeze(const std::string& metadata, bool of_leader) {
  virtual_cluster cluster{1, nodes_with_all_roles(3, metadata)};
  start_with_bucket(cluster);
  const auto leader = cluster.leader_of(1);
  const node_id follower = leader == "n1" ? "n2" : "n1";
  const auto frozen = of_leader ? leader : follower, writer = of_leader ? follower : leader;
  write_and_poll(cluster, frozen);
  std::set<node_id> others{"n1", "n2", "n3"};
  others.erase(frozen);
  cluster.freeze(frozen);
  cluster.network().split({frozen}, others);
  cluster.time().run_for(4s);
  EXPECT_EQ(cluster.call(writer, "PUT", "/work/owner", "", "new").status, 200);
  cluster.resume(frozen);
  return cluster.call(frozen, "GET", "/work/owner").body;
}

TEST(FrozenNode, ServesNoReplacedObjectByDefault) {
  EXPECT_NE(read_after_freeze("", true), "old");
  EXPECT_NE(read_after_freeze("", false), "old");
}

TEST(FrozenNode, TrustsItsLeaseWithTheOption) {
  EXPECT_EQ(read_after_freeze("read_lease = true", false), "old");
}

std::chrono::nanoseconds time_of_write_after_holder_died(const std::string& metadata) {
  virtual_cluster cluster{1, nodes_with_all_roles(3, metadata)};
  start_with_bucket(cluster);
  const auto leader = cluster.leader_of(1);
  const node_id holder = leader == "n1" ? "n2" : "n1";
  // The frozen node may lead the root partition, so the writer's rights must be cached.
  EXPECT_EQ(cluster.call(leader, "PUT", "/work/other").status, 200);
  write_and_poll(cluster, holder);
  cluster.freeze(holder);
  const auto began = cluster.time().now();
  EXPECT_EQ(cluster.call(leader, "PUT", "/work/owner", "", "new").status, 200);
  return cluster.time().now() - began;
}

TEST(FrozenNode, DelaysAWriteOnlyWithTheOption) {
  EXPECT_LT(time_of_write_after_holder_died(""), 30ms);
  EXPECT_GT(time_of_write_after_holder_died("read_lease = true"), 100ms);
}

TEST(FrozenNode, DelaysTheLeadersOwnReadsOnlyUntilAnotherVoterIsAsked) {
  for (const auto* frozen : {"n1", "n2", "n3"}) {
    virtual_cluster cluster{1, nodes_with_all_roles(3)};
    start_with_bucket(cluster);
    const auto leader = cluster.leader_of(1);
    if (leader == frozen) continue;
    write_and_poll(cluster, leader);
    cluster.freeze(frozen);
    const auto began = cluster.time().now();
    for (int done = 0; done < 5; ++done)
      EXPECT_EQ(cluster.call(leader, "GET", "/work/owner").body, "old");
    EXPECT_LT(cluster.time().now() - began, 90ms);
    EXPECT_EQ(cluster.counted(leader, "dunlin_lease_confirmations_failed_total"), 0);
  }
}

TEST(ConfirmedReads, ThatWaitTogetherShareOneRequestAndAskNoReplica) {
  virtual_cluster cluster{1, nodes_with_all_roles(3)};
  start_with_bucket(cluster);
  for (const auto* node : {"n1", "n2", "n3"}) {
    write_and_poll(cluster, node);
    const auto requests = [&] { return cluster.counted(node, "dunlin_lease_confirmations_total"); };
    const auto before = requests();
    const auto lent = reached_places()["lease.lent"];
    int served = 0;
    for (int sent = 0; sent < 50; ++sent)
      cluster.send(node, "GET", "/work/owner", "", "",
                   [&](const auto& reply) { served += reply.body == "old" ? 1 : 0; });
    cluster.time().run_for(50ms);
    EXPECT_EQ(served, 50);
    EXPECT_THAT(requests() - before, testing::AllOf(testing::Ge(1), testing::Le(4)));
    EXPECT_EQ(reached_places()["lease.lent"], lent);
  }
}

TEST(Announcements, AThousandPutsInASecondCauseFewCallsToQueues) {
  virtual_cluster cluster{1, nodes_with_all_roles(3)};
  start_with_bucket(cluster);
  cluster.time().run_for(1s);
  const auto leader = cluster.leader_of(1);
  const auto counted = [&](const char* name) { return cluster.counted(leader, name); };
  const auto calls = counted("dunlin_announcer_messages_total");
  const auto rows = counted("dunlin_announcer_announced_total");
  for (int sent = 0; sent < 1000; ++sent) {
    cluster.send("n1", "PUT", fmt::format("/work/{}", sent), "", "new", [](const auto&) {});
    cluster.time().run_for(1ms);
  }
  cluster.time().run_for(100ms);
  EXPECT_EQ(counted("dunlin_announcer_announced_total") - rows, 1000);
  EXPECT_LE(counted("dunlin_announcer_messages_total") - calls, 55);
}

TEST(LoneNode, ReadsUnderLeasesByDefault) {
  virtual_cluster cluster{1, nodes_with_all_roles(1)};
  start_with_bucket(cluster);
  const auto before = reached_places()["lease.hit"];
  write_and_poll(cluster, "n1");
  EXPECT_GE(reached_places()["lease.hit"], before + 5);
}

}  // namespace
}  // namespace dunlin::testkit
