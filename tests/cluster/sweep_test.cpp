// What collectors free in a whole cluster, and what they leave alone (K4, decision 18): garbage of
// every honest kind goes in the end, and nothing goes that a partition has merely forgotten.

#include "apps/assembly/whole_file.hpp"
#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/page_ledger.hpp"

#include <gtest/gtest.h>

using namespace dunlin;
using namespace std::chrono_literals;
using testkit::joined;
using testkit::three_nodes;
using testkit::virtual_cluster;

namespace {

/// Seconds for what takes days.
testkit::knobs soon_collected() {
  testkit::knobs shape;
  shape.topology = three_nodes +
                   "\n[metadata]\npartitions = 1\n[objects]\npage_bytes = 65536\nreplica_sets = 1\n"
                   "small_bytes = 0\n";
  shape.tuning.collect_interval = 1s;
  shape.tuning.garbage_grace = 2s;
  shape.tuning.sweep_interval = 3s;
  shape.tuning.orphan_age = 5s;
  return shape;
}

struct Sweep : testing::Test {
  Sweep() {
    cluster.start_all();
    EXPECT_TRUE(cluster.wait_until_ready(20s));
    EXPECT_EQ(cluster.call("n1", "PUT", "/work").status, 200);
  }

  static std::string name(int number) { return "/work/k" + std::to_string(number); }

  void write(int count) {
    for (int i = 0; i < count; ++i)
      ASSERT_EQ(cluster.call("n1", "PUT", name(i), "", name(i)).status, 200);
  }
  void expect_whole(int count) {
    for (int i = 0; i < count; ++i)
      ASSERT_EQ(cluster.call("n2", "GET", name(i)).body, name(i));
  }
  void remove(int first, int last) {
    for (int i = first; i < last; ++i)
      ASSERT_EQ(cluster.call("n1", "DELETE", name(i)).status, 204);
  }
  /// The power fails everywhere while so many uploads have sent their first page.
  void fail_amid_uploads(int count) {
    const std::string body(100'000, 'b');
    for (int i = 0; i < count; ++i)
      cluster.send_slowly("n1", "/work/lost" + std::to_string(i), body, 70'000, 60s,
                          [](const auto&) {});
    cluster.time().run_for(5s);
    restart([](disk&) {});
  }
  /// Does something to all disks while all nodes are down.
  void restart(const std::function<void(disk&)>& meanwhile) {
    for (const auto& node : cluster.nodes())
      cluster.crash(node);
    for (const auto& node : cluster.nodes())
      meanwhile(cluster.disk(node));
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(30s));
  }

  std::size_t pages(const node_id& node) {
    const auto held = cluster.pages(node)->list(0, "", 100'000);
    return held ? held->size() : 0;
  }
  std::size_t unnamed() {
    return testkit::unnamed_pages(cluster, testkit::read_ledger(cluster)).size();
  }
  std::vector<std::string> troubles(const node_id& node) {
    const auto status = cluster.status(node);
    return {status.troubles().begin(), status.troubles().end()};
  }
  void expect_no_trouble() {
    for (const auto& node : cluster.nodes())
      EXPECT_TRUE(troubles(node).empty()) << joined(troubles(node));
    EXPECT_TRUE(cluster.error_lines().empty()) << joined(cluster.error_lines());
  }

  virtual_cluster cluster{1, soon_collected()};
};

}  // namespace

TEST(SweepQueries, AThousandPagesInAllSetsAndPartitionsTakeAtMostTen) {
  testkit::knobs shape;
  shape.topology = three_nodes + "\n[objects]\nsmall_bytes = 0\n";
  shape.tuning.sweep_interval = 200s;
  shape.tuning.orphan_age = 1s;
  virtual_cluster cluster{1, shape};
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(20s));
  for (int bucket = 0; bucket < 10; ++bucket) {
    const auto path = "/work" + std::to_string(bucket);
    ASSERT_EQ(cluster.call("n1", "PUT", path).status, 200);
    for (int key = 0; key < 100; ++key)
      ASSERT_EQ(cluster.call("n1", "PUT", path + "/" + std::to_string(key), "", "x").status, 200);
  }
  const auto before = reached_places();
  const auto passed = [&](const char* place) {
    return reached_places().at(place) - before.at(place);
  };
  cluster.time().run_for(260s);  // Each of the three nodes sweeps once.
  EXPECT_EQ(passed("collector.named_in_batch"), 3 * 1000U);
  EXPECT_LE(passed("collector.batch_asked") + passed("collector.item_asked"), 3 * 10U);
}

TEST_F(Sweep, OrphansStampedAheadOfTimeGoThatMuchLaterAndAreThenNoLeak) {
  cluster.set_clock("n2", 2min);
  fail_amid_uploads(3);
  cluster.set_clock("n2", {});
  EXPECT_EQ(testkit::check_collected(cluster, 100s).size(), 3u);
  for (int look = 0; look < 12; ++look) {
    const auto leaks = testkit::check_collected(cluster, 5s);
    EXPECT_EQ(leaks.size(), unnamed()) << joined(leaks);
  }
  EXPECT_EQ(unnamed(), 0u);
}

TEST_F(Sweep, WhatAPartitionForgetsStaysOnAllDisksAndIsThereAgainWithItsRows) {
  write(150);
  cluster.time().run_for(30s);
  std::map<std::string, std::string> rows;
  for (const auto& node : cluster.nodes()) {
    const auto state = cluster.state(node, 1);
    state->scan(table::objects, "", [&](std::string_view row, std::string_view value) {
      return rows.emplace(row, value), true;
    });
    for (const auto& [row, value] : rows)
      state->erase(table::objects, row);
  }
  ASSERT_EQ(rows.size(), 150u);
  ASSERT_EQ(cluster.call("n3", "GET", name(7)).status, 404);
  cluster.time().run_for(90s);
  for (const auto& node : cluster.nodes()) {
    EXPECT_EQ(pages(node), 150u) << node;
    EXPECT_EQ(troubles(node).size(), 1u) << node;
    for (const auto& [row, value] : rows)
      cluster.state(node, 1)->put(table::objects, row, value);
  }
  cluster.time().run_for(30s);
  expect_whole(150);
  for (const auto& node : cluster.nodes())
    EXPECT_TRUE(troubles(node).empty()) << joined(troubles(node));
}

TEST_F(Sweep, UploadsThatAPowerFailureBrokeOffGoThoughThereIsNothingElse) {
  fail_amid_uploads(40);
  ASSERT_GE(unnamed(), 80u);  // else there is nothing to see here
  cluster.time().run_for(2min);
  EXPECT_EQ(unnamed(), 0u);
  expect_no_trouble();
}

TEST_F(Sweep,
       PartitionsThatLostChangesWhileAllNodesWereDownGetNothingFreedUntilTheNotesAreRemoved) {
  const std::string notes = "node/swept";
  write(10);
  cluster.time().run_for(10s);
  fail_amid_uploads(40);
  // What the sweepers have heard is far ahead of what the partitions know now.
  restart([&](disk& storage) {
    const auto kept = assembly::read_whole_file(storage, notes, 1000);
    ASSERT_TRUE(kept && *kept);
    EXPECT_TRUE((*kept)->starts_with("1 ") && (*kept)->ends_with(" 0\n")) << **kept;
    ASSERT_TRUE(assembly::write_whole_file(storage, notes, "1 1000000000 0\n"));
  });
  expect_whole(10);  // The partition has then replayed its log.
  const auto lost = unnamed();
  ASSERT_GE(lost, 80u);
  cluster.time().run_for(2min);
  EXPECT_EQ(unnamed(), lost);
  for (const auto& node : cluster.nodes()) {
    ASSERT_EQ(troubles(node).size(), 1u) << node;
    EXPECT_NE(troubles(node)[0].find("has forgotten changes"), std::string::npos);
  }
  restart([&](disk& storage) { ASSERT_TRUE(storage.remove(notes)); });
  cluster.time().run_for(2min);
  EXPECT_EQ(unnamed(), 0u);
  for (const auto& node : cluster.nodes())
    EXPECT_TRUE(troubles(node).empty()) << joined(troubles(node));
  expect_whole(10);
}

TEST_F(Sweep, WhatWasDeletedWhileANodeWasAwayGoesWhenItIsBack) {
  write(300);
  cluster.crash("n3");
  cluster.time().run_for(3s);
  remove(10, 300);
  cluster.time().run_for(2min);
  EXPECT_EQ(pages("n1"), 10u);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  cluster.time().run_for(2min);
  EXPECT_EQ(pages("n3"), 10u);
  EXPECT_EQ(unnamed(), 0u);
  expect_whole(10);
  expect_no_trouble();
}

TEST_F(Sweep, ABucketThatWasDeletedWhileANodeWasAwayLeavesNothing) {
  write(150);
  cluster.crash("n3");
  cluster.time().run_for(3s);
  remove(0, 150);
  ASSERT_EQ(cluster.call("n1", "DELETE", "/work").status, 204);
  cluster.time().run_for(1min);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  cluster.time().run_for(2min);
  for (const auto& node : cluster.nodes())
    EXPECT_EQ(pages(node), 0u) << node;
  expect_no_trouble();
}
