// Real replicas of several releases, with clocks that differ, and with rows that do.
#include "tests/unit/partition/replica_world.hpp"

#include <gmock/gmock.h>

namespace replica_releases_test {

using namespace dunlin;
using namespace dunlin::testing_partition;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t year = 365ll * 24 * 3'600'000;

using rows = std::map<std::string, std::string>;

/// By table; without what each entry changes, since one replica may be an entry ahead.
std::vector<rows> rows_of(kv_store& store) {
  std::vector<rows> all(table_count);
  for (int number = 1; number < table_count; ++number)
    store.scan(static_cast<table>(number), "", [&](std::string_view key, std::string_view value) {
      all[number].emplace(key, value);
      return true;
    });
  return all;
}

struct ReplicaReleases : testing::Test {
  std::unique_ptr<replica_world> cluster;

  void start(replica_world::settings with = {}) {
    cluster = std::make_unique<replica_world>(std::move(with));
    ASSERT_NE(cluster->leader(), "");
  }
  std::shared_ptr<kv_store> store(const node_id& name) { return cluster->at(name).store.lock(); }
  std::uint32_t agreed(const node_id& name) { return cluster->status(name).agreed_release(); }
  node_id follower() { return cluster->leader() == "n1" ? "n2" : "n1"; }
  void put(const std::string& key) {
    const auto done = cluster->wait(cluster->command(cluster->leader(), put_object(key)));
    ASSERT_TRUE(done->reply) << done->detail;
  }
};

}  // namespace

TEST_F(ReplicaReleases, TheGroupTakesALaterReleaseWhenItsLastNodeHasIt) {
  start({.releases = {{"n3", oldest_peer_release}}});
  cluster->advance(30s);
  EXPECT_EQ(agreed("n1"), oldest_peer_release);
  cluster->crash("n3");
  cluster->advance(10s);
  EXPECT_EQ(agreed(cluster->leader()), oldest_peer_release) << "n3 may come back as it was";
  cluster->at("n3").release = newest_release;
  cluster->start("n3");
  cluster->advance(20s);
  for (const auto* name : {"n1", "n2", "n3"})
    EXPECT_EQ(agreed(name), newest_release) << name;
}

TEST_F(ReplicaReleases, OneWriteUnderALeaderWhoseClockIsAYearAheadLeavesTheTimeAlone) {
  start();
  put("a");
  const auto leader = cluster->leader();
  const auto right = cluster->at(leader).clock.ms;
  cluster->at(leader).clock.ms += year;
  put("b");
  EXPECT_LT(cluster->status(leader).leader_time_ms(), right + 60'000);
}

TEST_F(ReplicaReleases, AReplicaThatHoldsOtherRowsTakesThoseOfTheOthers) {
  start({.compare_interval = 1s});
  for (int i = 0; i < 20; ++i)
    put("k" + std::to_string(i));
  cluster->advance(10s);
  const auto wrong = follower();
  const auto objects = rows_of(*store(wrong))[static_cast<std::size_t>(table::objects)];
  ASSERT_EQ(objects.size(), 20u);
  store(wrong)->erase(table::objects, objects.begin()->first);
  store(wrong)->put(table::objects, objects.rbegin()->first, "damaged");
  store(wrong)->put(table::seals, "nobody sealed this", "");
  cluster->advance(60s);
  put("last");
  cluster->advance(1s);
  const auto here = rows_of(*store(wrong)), there = rows_of(*store(cluster->leader()));
  EXPECT_EQ(here, there);
  EXPECT_EQ(here[static_cast<std::size_t>(table::objects)].size(), 21u);
}

TEST_F(ReplicaReleases, ALeaderThatHoldsOtherRowsGivesWayAndTakesThoseOfTheOthers) {
  start({.compare_interval = 1s});
  for (int i = 0; i < 20; ++i)
    put("k" + std::to_string(i));
  cluster->advance(10s);
  const auto wrong = cluster->leader();
  const auto objects = rows_of(*store(wrong))[static_cast<std::size_t>(table::objects)];
  store(wrong)->erase(table::objects, objects.begin()->first);
  cluster->advance(60s);
  EXPECT_EQ(rows_of(*store(wrong))[static_cast<std::size_t>(table::objects)], objects);
}

}  // namespace replica_releases_test
