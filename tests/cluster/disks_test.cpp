// Disks that hang, that lose what a failed sync left in memory, and logs of unequal segments: what
// a cluster keeps all the same (Q1). A failure prints its seed; DUNLIN_SEED=N replays it alone.
#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/disk/wal/wal.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/quiet_checks.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace dunlin;
using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::IsEmpty;
using testkit::joined;
using testkit::seeds;
using testkit::three_nodes;
using testkit::virtual_cluster;

namespace {

const std::string one_partition = three_nodes + "\n[metadata]\npartitions = 1\n";

struct disk_world {
  explicit disk_world(std::uint64_t seed) : cluster{seed, one_partition} {}

  void begin() {
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(20s));
    ASSERT_EQ(cluster.call("n1", "PUT", "/work").status, 200);
  }
  node_id another(const node_id& than) { return than == "n1" ? "n2" : "n1"; }

  /// As supervisors do.
  void supervise(std::chrono::seconds length) {
    for (auto left = length * 10; left > 0s; left -= 1s) {
      cluster.time().run_for(100ms);
      for (const auto& name : cluster.nodes())
        if (!cluster.runs(name)) cluster.start(name);
    }
  }

  void put(int count) {
    for (; count > 0; --count) {
      const auto key = "/work/k" + std::to_string(++written);
      const auto through = "n" + std::to_string(1 + written % 3);
      if (cluster.runs(through) && cluster.call(through, "PUT", key, "", key).status == 200)
        acknowledged.push_back(key);
    }
  }
  std::vector<std::string> missing() {
    std::vector<std::string> gone;
    for (const auto& key : acknowledged)
      if (cluster.call("n1", "GET", key).body != key) gone.push_back(key);
    return gone;
  }

  virtual_cluster cluster;
  int written = 0;
  std::vector<std::string> acknowledged;
};

}  // namespace

TEST(Disks, ALeaderWhoseDiskHangsGivesWayAndStaysAwayUntilItAnswers) {
  for (const auto seed : seeds(5)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    disk_world it{seed};
    it.begin();
    auto& cluster = it.cluster;
    const auto victim = cluster.leader_of(1);
    cluster.slow_disk(victim, 1h);
    // It may lead the root partition too, and a replica learns of its disk by writing.
    for (const auto& write : {std::pair{"/work/a", "a"}, std::pair{"/another", ""}}) {
      const auto begun = cluster.time().now();
      EXPECT_TRUE(cluster.time().run_until(
          [&] {
            return cluster.call(it.another(victim), "PUT", write.first, "", write.second).status ==
                   200;
          },
          1s));
      EXPECT_LT(cluster.time().now() - begun, 8s) << write.first;
    }
    for (int second = 0; second < 30; ++second) {
      cluster.time().run_for(1s);
      EXPECT_FALSE(cluster.leads(victim, 0) || cluster.leads(victim, 1)) << second;
    }
    const auto said = cluster.status(victim);
    EXPECT_THAT(std::vector<std::string>(said.troubles().begin(), said.troubles().end()),
                testing::Contains(HasSubstr("the disk does not answer")));
    cluster.slow_disk(victim, {});
    cluster.time().run_for(5s);
    EXPECT_THAT(cluster.status(victim).troubles(), IsEmpty());
    EXPECT_THAT(testkit::check_states(cluster, 10s), IsEmpty());
    EXPECT_TRUE(cluster.violations().empty()) << joined(cluster.violations());
    EXPECT_TRUE(cluster.error_lines().empty()) << joined(cluster.error_lines());
  }
}

// The simulated memory lacks some of what is asked; those reads go to another node after 2 s.
TEST(Disks, PagesInMemoryAreServedWhileTheirDiskHangs) {
  for (const auto seed : seeds(2)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    virtual_cluster cluster{seed, one_partition + "[objects]\npage_bytes = \"64KiB\"\n"};
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(20s));
    const node_id victim = cluster.leader_of(1) == "n1" ? "n2" : "n1";
    ASSERT_EQ(cluster.call(victim, "PUT", "/work").status, 200);
    const std::map<std::string, std::string> objects{
        {"/work/one-page", "small"}, {"/work/two-pages", std::string(65'536, 'a') + "b"}};
    for (const auto& [key, body] : objects)
      ASSERT_EQ(cluster.call(victim, "PUT", key, "", body).status, 200);
    cluster.time().run_for(2s);
    cluster.slow_disk(victim, 1h);
    for (const auto& [key, body] : objects) {
      int at_once = 0;
      for (int i = 0; i < 12; ++i) {
        const auto begun = cluster.time().now();
        EXPECT_TRUE(cluster.call(victim, "GET", key).body == body) << key;
        at_once += cluster.time().now() - begun < 500ms ? 1 : 0;
      }
      EXPECT_GE(at_once, 4) << key;
    }
    cluster.slow_disk(victim, {});
  }
}

// The next life of a node finds in the machine's memory what its disk never got. It may promise
// that to others only when it has written it anew.
TEST(Disks, FailedSyncsAndThenThePowerTakeNothingThatWasAcknowledged) {
  for (const auto seed : seeds(20)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    disk_world it{seed};
    it.begin();
    auto& cluster = it.cluster;
    it.put(5);
    for (const auto& name : cluster.nodes()) {
      cluster.break_disk(name, 0);
      cluster.disk(name).fail_sync(1 + seed % 7);
    }
    it.put(5);
    it.supervise(5s);
    ASSERT_TRUE(cluster.wait_until_ready(20s));
    it.put(5);
    for (const auto& name : cluster.nodes())
      cluster.crash(name);
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(20s));
    EXPECT_GT(it.acknowledged.size(), 9u);
    EXPECT_THAT(it.missing(), IsEmpty());
    EXPECT_TRUE(cluster.violations().empty()) << joined(cluster.violations());
  }
}

// An existing log keeps the size of segment that it was made with: here one node has 1 MiB.
TEST(Disks, TheLongestEntryOfALeaderFitsTheLogOfEveryFollower) {
  testkit::knobs shape;
  shape.topology = one_partition;
  shape.wal_segment_bytes = 16u << 20;
  shape.wal_bytes_max = 256u << 20;
  virtual_cluster cluster{1, shape};
  const wal::options small{.segment_bytes = 1u << 20, .bytes_max = 4u << 20, .reserve_bytes = 0};
  ASSERT_TRUE(wal::log::open(cluster.disk("n2"), "wal", small));
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(20s));
  v1::Command command;
  auto& deletion = *command.mutable_delete_objects();
  deletion.set_bucket_id(std::string(16, 'b'));
  for (int i = 0; i < 1000; ++i)  // as many and as long as S3 allows
    deletion.add_keys(std::string(1020, 'k') + std::to_string(1000 + i));
  std::optional<result<v1::CommandReply>> heard;
  cluster.execute("n1", 1, command, [&](const auto& reply) { heard = reply; });
  EXPECT_TRUE(cluster.time().run_until([&] { return heard.has_value(); }, 30s));
  EXPECT_TRUE(heard && *heard);
  cluster.time().run_for(3s);
  EXPECT_TRUE(cluster.runs("n2"));
  EXPECT_THAT(cluster.own_ends(), IsEmpty());
  EXPECT_THAT(testkit::check_states(cluster, 10s), IsEmpty());
}
