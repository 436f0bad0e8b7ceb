// Disks that are replaced, one after the other, while the cluster serves (Q1, K4).
#include "apps/testkit/virtual_cluster.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/quiet_checks.hpp"

#include <gtest/gtest.h>

using namespace dunlin;
using namespace std::chrono_literals;
using testkit::joined;
using testkit::three_nodes;
using testkit::virtual_cluster;

namespace {

struct Renewal : testing::Test {
  explicit Renewal(std::uint64_t seed = 1)
      : cluster{seed, three_nodes + "\n[objects]\nreplica_sets = 4\n"} {
    if (std::getenv("DUNLIN_TRACE"))
      cluster.on_event([](const std::string& line) { std::cerr << line << "\n"; });
    if (std::getenv("DUNLIN_TRACE_ALL")) cluster.trace_everything();
    cluster.start_all();
    EXPECT_TRUE(cluster.wait_until_ready(20s));
    EXPECT_EQ(cluster.call("n1", "PUT", "/work").status, 200);
  }

  void write(const node_id& through, int count) {
    for (; count > 0; --count) {
      const auto name = "k" + std::to_string(stored.size());
      if (cluster.call(through, "PUT", "/work/" + name, "", name).status == 200)
        stored.push_back(name);
    }
  }

  /// Of each replica: it votes and counts, and knows what the leader knows.
  bool whole(const node_id& name) {
    const auto seen = cluster.status(name);
    for (const auto& replica : seen.replicas())
      if (replica.learner() || replica.applied() == 0) return false;
    return seen.replicas_size() == 4 && seen.state() == v1::NodeStatus::READY &&
           seen.storage().lacking() == 0 && seen.storage().uncompared_size() == 0;
  }

  bool becomes_whole(const node_id& name, std::chrono::seconds limit) {
    for (const auto end = cluster.time().now() + limit; cluster.time().now() < end;
         cluster.time().run_for(500ms))
      if (cluster.runs(name) && whole(name)) return true;
    return false;
  }

  void expect_all_there() {
    for (const auto& name : stored)
      for (const auto* through : {"n1", "n2", "n3"})
        EXPECT_EQ(cluster.call(through, "GET", "/work/" + name).body, name) << through;
  }

  void TearDown() override {
    EXPECT_EQ(joined(cluster.violations()), "");
    EXPECT_EQ(joined(cluster.error_lines()), "");
    EXPECT_EQ(joined(cluster.own_ends()), "");
  }

  virtual_cluster cluster;
  std::vector<std::string> stored;
};

}  // namespace

TEST_F(Renewal, DisksReplacedOneAfterTheOtherLoseNothing) {
  write("n1", 10);
  for (const auto* name : {"n2", "n3", "n1"}) {
    cluster.replace_disk(name);
    cluster.time().run_for(2s);
    cluster.start(name);
    ASSERT_TRUE(becomes_whole(name, 60s)) << name;
    write(name, 5);
  }
  expect_all_there();
}

TEST_F(Renewal, WhatWasWrittenWithoutALateNodeOutlivesAnEmptiedDisk) {
  cluster.crash("n1");
  cluster.time().run_for(5s);
  write("n2", 10);
  ASSERT_GT(stored.size(), 5u);
  cluster.crash("n3");
  cluster.replace_disk("n2");
  cluster.start("n1");
  cluster.start("n2");
  cluster.time().run_for(30s);  // n1 lacks them, and n2 knows nothing: they must not go on alone
  EXPECT_EQ(cluster.leader_of(0), "");
  cluster.start("n3");
  ASSERT_TRUE(becomes_whole("n2", 60s));
  expect_all_there();
}

TEST_F(Renewal, ANewDiskThatIsSlowerThanHeartbeatsIsFilled) {
  write("n1", 10);
  cluster.crash("n2");
  cluster.time().run_for(5s);
  cluster.replace_disk("n2");
  cluster.start("n2");
  cluster.slow_disk("n2", 300ms);
  ASSERT_TRUE(becomes_whole("n2", 120s));
  expect_all_there();
}

TEST_F(Renewal, AllDisksEmptyIsNoNewCluster) {
  write("n1", 1);
  for (const auto* name : {"n1", "n2", "n3"})
    cluster.replace_disk(name);
  cluster.start_all();
  cluster.time().run_for(60s);
  EXPECT_EQ(cluster.leader_of(0), "");
  for (const auto* name : {"n1", "n2", "n3"})
    EXPECT_EQ(cluster.status(name).state(), v1::NodeStatus::STARTING);
}
