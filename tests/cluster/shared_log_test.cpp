// The partitions of a node share one log, and together they have more to write than it holds.
#include "apps/testkit/virtual_cluster.hpp"
#include "tests/cluster/topologies.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

constexpr int buckets = 24;

/// The least log that a topology may name: it holds 1.5 MiB of entries.
knobs with_a_small_log() {
  knobs shape;
  shape.topology = three_nodes + "[metadata]\npartitions = 8\n";
  shape.wal_segment_bytes = 1U << 20U;
  shape.wal_bytes_max = 4U << 20U;
  // What is right for few partitions, and stays when they have split into many.
  shape.tuning.laggard_bytes_max = 1U << 20U;
  return shape;
}

class SharedLog : public testing::Test {
protected:
  void SetUp() override {
    cluster_.start_all();
    ASSERT_TRUE(cluster_.wait_until_ready(20s));
    for (int bucket = 0; bucket < buckets; ++bucket)
      ASSERT_EQ(cluster_.call("n1", "PUT", fmt::format("/bucket{}", bucket)).status, 200);
    cluster_.time().run_for(8s);
  }

  /// One after the other, so that most partitions are quiet while one writes.
  void fill_buckets() {
    const std::string body(12'000, 'b');
    for (int bucket = 0; bucket < buckets; ++bucket)
      for (int key = 0; key < 12; ++key) {
        const auto path = fmt::format("/bucket{}/{}", bucket, key);
        ASSERT_EQ(cluster_.call("n1", "PUT", path, "", body).status, 200) << path;
      }
    EXPECT_THAT(cluster_.violations(), testing::IsEmpty());
    EXPECT_THAT(cluster_.error_lines(), testing::IsEmpty());
  }

  virtual_cluster& cluster() { return cluster_; }

private:
  virtual_cluster cluster_{1, with_a_small_log()};
};

TEST_F(SharedLog, QuietPartitionsMakeRoomForOneThatWrites) { fill_buckets(); }

TEST_F(SharedLog, WhatIsKeptForANodeThatIsAwayGivesWay) {
  cluster().crash("n3");
  cluster().time().run_for(5s);
  fill_buckets();
}

}  // namespace
}  // namespace dunlin::testkit
