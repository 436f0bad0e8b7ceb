// Discovery daemons in whole nodes, on their links (D1 to D5).
#include "tests/cluster/world_fixture.hpp"

namespace dunlin::testkit {

namespace {

const std::string fourth_node = R"(
[[node]]
name = "a4"
roles = ["access"]
control = "127.0.0.1:7141"
bulk = "127.0.0.1:7142"
admin = "127.0.0.1:7143"
s3 = "127.0.0.1:7140"
seed = "127.0.0.1:7121"
)";

/// "n1 ok, n2 failed"
std::string group_at(virtual_cluster& cluster, const node_id& daemon, const std::string& group) {
  v1::GetMembers wish;
  wish.set_group(group);
  std::string text;
  const auto said = ask_role<v1::Members>(cluster, cluster.discovery(daemon), wish).value();
  for (const auto& one : said.instances())
    text += (text.empty() ? "" : ", ") + one.id() + " " + one.state();
  return text;
}

void start_with_a_stranger(virtual_cluster& cluster, const std::string& others_have) {
  for (const auto* name : {"n1", "n2", "n3"})
    cluster.set_topology(name, others_have);
  cluster.start_all();
  cluster.time().run_for(8s);
}

}  // namespace

TEST(Daemons, D5AnyDaemonTellsAGroupsMembersAndTheirStates) {
  virtual_cluster cluster{1, three_nodes};
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(20s));
  v1::RegisterInstance wish;
  wish.set_group("web");
  wish.set_id("one");
  wish.set_ttl_ms(60'000);
  ASSERT_TRUE(ask_role<v1::Members>(cluster, cluster.discovery("n1"), wish));
  cluster.time().run_for(300ms);
  EXPECT_EQ(group_at(cluster, "n3", "web"), "one ok");
  EXPECT_EQ(group_at(cluster, "n2", "database"), "n1 ok, n2 ok, n3 ok");
  cluster.crash("n2");
  cluster.time().run_for(1s);
  EXPECT_EQ(group_at(cluster, "n1", "access"), "n1 ok, n2 suspected, n3 ok");
  cluster.time().run_for(3s);
  EXPECT_EQ(group_at(cluster, "n3", "access"), "n1 ok, n2 failed, n3 ok");
  cluster.start("n2");
  cluster.time().run_for(2s);
  EXPECT_EQ(group_at(cluster, "n3", "access"), "n1 ok, n2 ok, n3 ok");
  EXPECT_EQ(group_at(cluster, "n2", "web"), "one ok");
}

TEST(Daemons, WhoWasNeverHeardIsNewSinceTheDaemonsStart) {
  virtual_cluster cluster{1, three_nodes};
  cluster.time().run_for(100s);
  cluster.start("n1");
  cluster.time().run_for(30s);
  EXPECT_EQ(group_at(cluster, "n1", "node"), "n1 ok, n2 new, n3 new");
  const auto said = ask_role<v1::Members>(cluster, cluster.discovery("n1"), v1::GetMembers{});
  for (const auto& one : said.value().instances())
    EXPECT_EQ((one.since_ms() + 500) / 1000, 30U) << one.id();
}

TEST(Daemons, ANodeThatPausesForFourSecondsHasNotFailed) {
  for (const auto seed : seeds(5)) {
    virtual_cluster cluster{seed, three_nodes};
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(20s));
    cluster.pause("n2");
    cluster.time().run_for(4s);
    cluster.resume("n2");
    cluster.time().run_for(20s);
    for (const auto& name : cluster.nodes()) {
      EXPECT_EQ(cluster.counted(name, "dunlin_discovery_changes_total", {{"state", "failed"}}), 0)
          << "seed " << seed;
      EXPECT_EQ(group_at(cluster, name, "node"), "n1 ok, n2 ok, n3 ok");
    }
  }
}

TEST(Daemons, D3ANodeThatNoOtherFileNamesJoinsThroughOneSeedAlsoAfterAllHaveRestarted) {
  const auto open = three_nodes + "[discovery]\njoin = true\n";
  virtual_cluster cluster{1, open + fourth_node};
  start_with_a_stranger(cluster, open);
  for (int life = 0; life < 2; ++life) {
    for (const auto* name : {"n1", "n2", "n3"})
      EXPECT_EQ(cluster.nodes_known_to(name).size(), 4u) << name;
    EXPECT_EQ(group_at(cluster, "n3", "access"), "a4 ok, n1 ok, n2 ok, n3 ok");
    EXPECT_EQ(cluster.call("a4", "PUT", "/joined").status, 200);
    EXPECT_EQ(cluster.call("a4", "PUT", "/joined/k", {}, std::string(100'000, 'x')).status, 200);
    for (const auto* name : {"n1", "n2", "n3"})
      cluster.crash(name);
    start_with_a_stranger(cluster, open);
  }
}

TEST(Daemons, WithoutTheClustersLeaveNobodyJoins) {
  virtual_cluster cluster{1, three_nodes + fourth_node};
  start_with_a_stranger(cluster, three_nodes);
  EXPECT_EQ(group_at(cluster, "n2", "node"), "n1 ok, n2 ok, n3 ok");
}

TEST(Daemons, WhoHasNoCertificateOfTheClusterIsNeitherLetInNorHeard) {
  const auto open = three_nodes + "[discovery]\njoin = true\n";
  auto foreign = open + fourth_node;
  foreign.replace(foreign.find("\"virtual\""), 9, "\"another\"");
  virtual_cluster cluster{1, open + fourth_node};
  cluster.set_topology("a4", foreign);
  start_with_a_stranger(cluster, open);
  EXPECT_EQ(group_at(cluster, "n2", "node"), "n1 ok, n2 ok, n3 ok");
  EXPECT_GT(cluster.counted("n2", "dunlin_link_strangers_refused_total"), 0);
}

}  // namespace dunlin::testkit
