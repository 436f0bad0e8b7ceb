// Repair takes the least protected data first, and its default budget restores a disk in a day.
#include "actors/storage_node/repair_order.hpp"

#include "messages/set_id.hpp"
#include "runtime/topology/storage_keys.hpp"
#include "tests/unit/storage_node/newcomer.hpp"

#include <gtest/gtest.h>

namespace dunlin {
namespace {

using namespace std::chrono_literals;

std::string numbered_page(std::uint64_t n) { return page_at(std::string(16, '\0'), n); }

TEST(RepairOrder, RanksASetByTheNodesThatItMayStillLose) {
  const auto ranks = repair_order().rank({{1, {"b", "c"}, 1},
                                          {2, {"b"}, 1},
                                          {3, {"b", "c", "d", "e", "f"}, 4},
                                          {4, {"b", "c", "d", "e"}, 4},
                                          {5, {"b", "c", "d"}, 4}});
  EXPECT_EQ(ranks, (set_ranks{{1, 1}, {2, 0}, {3, 1}, {4, 0}}));
  EXPECT_EQ(rank_of(ranks, 5), last_rank);
}

TEST(RepairOrder, APeerThatHasLostOneOfTwelveDisksDoesNotCount) {
  repair_order order;
  for (const auto set : {1U, 2U})
    order.on_count(set, "b", 12'000);
  order.on_count(1, "c", 11'990);
  order.on_count(2, "c", 11'000);
  EXPECT_EQ(order.rank({{1, {"b", "c"}, 1}, {2, {"b", "c"}, 1}}), (set_ranks{{1, 1}, {2, 0}}));
}

TEST(RepairOrder, WaitingPagesFollowANewOrder) {
  repair_core core({.in_flight_max = 1});
  for (const auto set : {1U, 2U, 3U})
    ASSERT_TRUE(core.add(set, numbered_page(set), 1, "b"));
  core.set_order({{2, 1}, {3, 0}});
  for (const auto set : {3U, 2U, 1U}) {
    const auto begun = core.next(0s).at(0);
    EXPECT_EQ(begun.replica_set, set);
    core.on_done(begun, repair_core::outcome::here, 0, 0s);
  }
}

TEST(RepairOrder, SetsOfOneRankTakeTurns) {
  repair_core core({.in_flight_max = 7});
  core.set_order({{1, 0}, {2, 1}, {3, 0}});
  for (const auto set : {1U, 2U, 3U})
    ASSERT_TRUE(core.add(set, numbered_page(std::uint64_t{10} * set), 3, "b"));
  std::vector<std::uint32_t> sets;
  for (const auto& begun : core.next(0s))
    sets.push_back(begun.replica_set);
  EXPECT_EQ(sets, (std::vector<std::uint32_t>{1, 3, 1, 3, 1, 3, 2}));
}

TEST(RepairOrder, AnUrgentPageThatKeepsFailingLetsTheOthersPass) {
  repair_core core({.in_flight_max = 1});
  core.set_order({{1, 1}, {2, 0}});
  ASSERT_TRUE(core.add(1, numbered_page(1), 1, "b"));
  ASSERT_TRUE(core.add(2, numbered_page(9), 1, "b"));
  std::vector<std::uint32_t> sets;
  for (auto now = 0min; now < 5min; now += 1min) {
    const auto begun = core.next(now).at(0);
    sets.push_back(begun.replica_set);
    core.on_done(begun, repair_core::outcome::failed, 0, now);
  }
  EXPECT_EQ(sets, (std::vector<std::uint32_t>{2, 2, 2, 2, 1}));
}

/// The node "a" is empty. Set 2 has only one other copy, and the other three sets have two.
struct LeastProtected : ::testing::Test {
  static constexpr std::uint32_t endangered = 2;
  static constexpr std::uint64_t pages_of_set = 200;

  /// Returns how many other pages have come by the time that the endangered set is whole.
  std::uint64_t others_fetched_meanwhile() {
    for (std::uint64_t n = 0; n < 4 * pages_of_set; ++n) {
      const auto set = static_cast<std::uint32_t>(n / pages_of_set);
      cluster.put("b", numbered_page(n), std::string(1000, 'x'), set);
      if (set != endangered) cluster.put("c", numbered_page(n), std::string(1000, 'x'), set);
    }
    late.store.set(late.open_store());
    auto options = late.options();
    options.repair.fetches.bytes_per_second = 100'000;
    late.start(options);
    const auto store = late.store.get();
    for (int step = 0; step < 2000 && whole(store->digests_of(endangered)).pages < pages_of_set;
         ++step)
      cluster.world.advance(10ms);
    const auto others = store->held() - pages_of_set;
    cluster.world.advance(20s, 10ms);
    EXPECT_EQ(store->held(), 4 * pages_of_set);
    return others;
  }

  support::storage_cluster cluster{{"a", "b", "c"}, 4};
  newcomer late{cluster};
};

TEST_F(LeastProtected, ASetWhoseThirdNodeIsAwayComesFirst) {
  cluster.map.mutable_replica_sets(endangered)->set_nodes(2, "away");
  EXPECT_LE(others_fetched_meanwhile(), 8U);
}

TEST_F(LeastProtected, ASetThatAnotherNodeLacksTooComesFirst) {
  // The node "c" must not repair itself meanwhile.
  caf::anon_send_exit(cluster.at("c").service.repair, caf::exit_reason::user_shutdown);
  EXPECT_LE(others_fetched_meanwhile(), 8U);
}

/// Returns the bytes that are restored in a minute if each page takes 40 ms.
double restored_in_a_minute(std::uint32_t set, std::uint64_t page_bytes, std::uint32_t sources,
                            bool spare = false) {
  repair_core core({.rebuilt_per_second = topology::rebuild_settings().budget()});
  core.add(set, numbered_page(0), 1'000'000, "b");
  std::deque<repair_core::fetch> flying;
  double restored = 0;
  for (auto now = 0ms; now < 1min; ++now) {
    for (; !flying.empty() && flying.front().began + 40ms <= now; flying.pop_front()) {
      core.on_done(flying.front(), repair_core::outcome::here, page_bytes * sources, now, spare,
                   sources);
      restored += static_cast<double>(page_bytes);
    }
    std::ranges::move(core.next(now), std::back_inserter(flying));
  }
  return restored;
}

TEST(RepairBudget, TheDefaultRestoresSixteenTerabytesInLessThanEighteenHours) {
  const auto coded = classes::set_id(1, classes::set_kind::coded);
  for (const auto restored :
       {restored_in_a_minute(1, 1U << 20U, 1), restored_in_a_minute(coded, 256U << 10U, 4)}) {
    EXPECT_LT(16e12 / restored / 60, 18);
    EXPECT_LT(restored / 60, 1.02 * (256U << 20U));
  }
}

/// Returns the pages in flight after many rounds in which each page takes that long.
std::size_t window_of(std::size_t disks, std::uint64_t page_bytes, repair_core::time takes) {
  repair_core core({.rebuilt_per_second = 1ULL << 50U, .disks = disks});
  core.add(1, numbered_page(0), 1'000'000, "b");
  repair_core::time now{};
  for (int round = 0; round < 10; ++round) {
    const auto flying = core.next(now);
    now += takes;
    for (const auto& one : flying)
      core.on_done(one, repair_core::outcome::here, page_bytes, now);
    now += 1ms;
  }
  return core.next(now).size();
}

TEST(RepairBudget, TheWindowCountsBytesAndGrowsWithTheDisksWhileThePeersKeepUp) {
  EXPECT_EQ(window_of(1, 1U << 20U, 100ms), 80U);
  EXPECT_EQ(window_of(12, 1U << 20U, 100ms), 256U);
  EXPECT_EQ(window_of(12, 4U << 20U, 100ms), 64U);
  EXPECT_EQ(window_of(12, 100, 100ms), 256U);
  EXPECT_EQ(window_of(12, 1U << 20U, 2s), 48U);
}

TEST(RepairBudget, CopiesThatOnlyMoveKeepTheirOwn) {
  EXPECT_LT(restored_in_a_minute(1, 1U << 20U, 1, true) / 60, 64U << 20U);
}

}  // namespace
}  // namespace dunlin
