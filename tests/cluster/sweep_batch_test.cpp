// The orphan sweeper with a partition that answers about many items in one query.
#include "apps/assembly/modules.hpp"
#include "messages/release.hpp"
#include "tests/unit/collector/collector_fixture.hpp"

namespace dunlin::testing_collector::sweep_batch_test {
namespace {

struct BatchedSweep : Collector {
  BatchedSweep() { assembly::register_modules(); }

  void raise_release() {
    v1::Command command;
    command.mutable_raise_release()->set_release(oldest_peer_release);
    ASSERT_EQ(partitions.run(command).status(), v1::CommandReply::OK);
  }
  void store(std::uint64_t count) {
    for (std::uint64_t i = 1; i <= count; ++i) {
      partitions.run(testing_machine::put("k" + std::to_string(i), i));
      nodes["n1"].write(layout(i, 10), item("k" + std::to_string(i)));
    }
  }
  void store_upload(std::uint64_t id, std::uint32_t parts) {
    auto upload = item("parts");
    upload.set_upload_id(id16(id));
    partitions.run(testing_machine::create_upload("parts", id));
    for (std::uint32_t number = 1; number <= parts; ++number) {
      const auto first_page = (id * 10'000) + number;
      partitions.run(testing_machine::put_part("parts", id, number, first_page, 10));
      nodes["n1"].write(layout(first_page, 10), upload);
    }
  }
  /// The first sweep begins after 100 s. Returns the queries of its first second.
  std::uint64_t queries_of_a_sweep() {
    start(spawn_orphan_sweeper);
    pass(100s);
    host.advance(1s);
    const auto asked = partitions.queries;
    pass(90s);
    EXPECT_EQ(partitions.queries, asked) << "The sweep took longer.";
    return asked;
  }
  std::size_t held() { return nodes["n1"].pages.size(); }
};

TEST_F(BatchedSweep, TenThousandPagesTakeFortyQueriesAndNoFixedPause) {
  raise_release();
  store(10'000);
  EXPECT_EQ(queries_of_a_sweep(), 40U);
}

TEST_F(BatchedSweep, PartsAndGarbageNeedNoQueryOfTheirOwn) {
  raise_release();
  store(20);
  store_upload(1, 100);
  partitions.run(testing_machine::delete_keys({"k1", "k2"}));
  EXPECT_EQ(queries_of_a_sweep(), 1U);
}

TEST_F(BatchedSweep, ALargeUploadIsListedOnceForAllBatches) {
  raise_release();
  store_upload(1, 900);
  EXPECT_EQ(queries_of_a_sweep(), 2U);
  EXPECT_EQ(partitions.lists_of_parts, 1U);
}

TEST_F(BatchedSweep, APartitionThatHasReadEnoughRowsIsAskedAgainAboutTheRest) {
  raise_release();
  for (std::uint64_t id = 1; id <= 12; ++id)
    store_upload(id, 250);
  // This node has one part of each upload.
  std::erase_if(nodes["n1"].pages, [](const auto& one) {
    return *page_distance(id16(0), one.first) % (10'000ULL << 32U) != 1ULL << 32U;
  });
  ASSERT_EQ(held(), 12U);
  EXPECT_EQ(queries_of_a_sweep(), 2U);
  EXPECT_EQ(partitions.lists_of_parts, 0U);
}

TEST_F(BatchedSweep, OrphansGoEvenIfTheyAdjoinNamedPagesOfTheirKey) {
  raise_release();
  store(300);
  nodes["n1"].write(layout(7, 3 << 20), item("k7"));  // The row names only the first page.
  nodes["n1"].write(layout(5000, 10), item("k8"));
  nodes["n1"].write(layout(5001, 10), item("never committed"));
  ASSERT_EQ(held(), 304U);
  start(spawn_orphan_sweeper);
  pass(20min);
  EXPECT_EQ(held(), 300U);
  EXPECT_TRUE(nodes["n1"].pages.contains(layout(7, 10).runs(0).first_page()));
}

TEST_F(BatchedSweep, ItemsThatABatchConfirmsCountForTheBrake) {
  raise_release();
  store(1000);
  for (std::uint64_t i = 5000; i < 5200; ++i)
    nodes["n1"].write(layout(i, 10), item("broken off " + std::to_string(i)));
  start(spawn_orphan_sweeper);
  pass(150s);
  EXPECT_TRUE(board->all(notices::weight::trouble).empty()) << "200 of 1,200 are not half.";
}

TEST_F(BatchedSweep, APartitionThatLosesRowsCostsNoPage) {
  raise_release();
  store(1500);
  start(spawn_orphan_sweeper);
  pass(30min);
  auto& rows = partitions.store.of(table::objects);
  rows.erase(rows.begin(), std::next(rows.begin(), 150));
  pass(30min);
  EXPECT_EQ(held(), 1500U);
  const auto troubles = board->all(notices::weight::trouble);
  ASSERT_EQ(troubles.size(), 1U);
  EXPECT_NE(troubles[0].find("150 of 1500"), std::string::npos) << troubles[0];
}

TEST_F(BatchedSweep, TheTickOfABatchShowsLaterThatThePartitionWentBack) {
  raise_release();
  store(5);
  ASSERT_EQ(queries_of_a_sweep(), 1U);
  partitions.forget_everything();
  raise_release();
  pass(1h);
  EXPECT_EQ(held(), 5U);
  EXPECT_EQ(board->all(notices::weight::trouble).size(), 1U);
}

}  // namespace
}  // namespace dunlin::testing_collector::sweep_batch_test
