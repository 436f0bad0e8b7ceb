#include "actors/storage_node/repair_core.hpp"

#include "messages/page_id.hpp"

#include <gtest/gtest.h>

namespace dunlin {

using namespace std::chrono_literals;

static std::string id(std::uint64_t n) { return page_at(std::string(16, '\0'), n); }

using outcome = repair_core::outcome;

static repair_core::limits two_at_a_time() {
  repair_core::limits limits;
  limits.in_flight_max = 2;
  return limits;
}

TEST(RepairCore, WalksARangeWithAFewPagesAtATime) {
  repair_core core(two_at_a_time());
  ASSERT_TRUE(core.add(1, id(5), 3, "b"));
  const auto first = core.next(0s);
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[0].page, id(5));
  EXPECT_EQ(first[0].source, "b");
  EXPECT_TRUE(core.next(0s).empty());
  core.on_done(first[0], outcome::here, 0, 1s);
  const auto then = core.next(1s);
  ASSERT_EQ(then.size(), 1u);
  EXPECT_EQ(then[0].page, id(7));
  EXPECT_EQ(core.lacking(), 2u);
  core.on_done(first[1], outcome::here, 0, 1s);
  core.on_done(then[0], outcome::here, 0, 1s);
  EXPECT_EQ(core.lacking(), 0u);
}

TEST(RepairCore, APageThatIsOfferedIsFetchedAtOnceFromThereWhileItsNeighboursWait) {
  repair_core core;
  ASSERT_TRUE(core.add(1, id(5), 3, "b"));
  for (const auto& one : core.next(0s))
    core.on_done(one, outcome::failed, 0, 0s);
  ASSERT_TRUE(core.offer(1, id(6), 1, "c"));
  const auto begun = core.next(1ms);
  ASSERT_EQ(begun.size(), 1u);
  EXPECT_EQ(begun[0].page, id(6));
  EXPECT_EQ(begun[0].source, "c");
  EXPECT_EQ(core.lacking(), 3u);
}

TEST(RepairCore, F19CopiesThatOnlyMoveRestLongerThanTheyWorkAndMissingOnesDoNot) {
  for (const auto spare : {true, false}) {
    repair_core core;
    ASSERT_TRUE(core.add(1, id(0), 100, "b"));
    for (const auto& one : core.next(0s))
      core.on_done(one, outcome::here, 1U << 20U, 50ms, spare);
    EXPECT_EQ(core.wake_at() >= 200ms, spare);
    EXPECT_EQ(core.next(1s).size(), spare ? 1U : 8U);
  }
}

TEST(RepairCore, F19ASmallPageAmongLargeOnesLetsNoBurstFollow) {
  repair_core core;
  ASSERT_TRUE(core.add(1, id(0), 1000, "b"));
  auto now = repair_core::time{0};
  const auto round_of = [&](std::uint64_t bytes) {
    const auto begun = core.next(now += 1s);
    for (const auto& one : begun)
      core.on_done(one, outcome::here, bytes, now, true);
    return begun.size();
  };
  round_of(1U << 20U);
  round_of(4096);
  EXPECT_EQ(round_of(4096), 1U);
  for (auto round = 0; round < 100; ++round)
    round_of(4096);
  EXPECT_EQ(round_of(4096), 8U);
}

TEST(RepairCore, RetriesWithBackOffUntilThePageIsHere) {
  repair_core core;
  ASSERT_TRUE(core.add(1, id(5), 1, "b"));
  auto now = repair_core::time(0);
  std::vector<std::int64_t> waits;
  for (std::uint32_t attempt = 0; attempt < 9; ++attempt) {
    const auto begun = core.next(now);
    ASSERT_EQ(begun.size(), 1u);
    EXPECT_EQ(begun[0].attempt, attempt);
    EXPECT_TRUE(core.on_done(begun[0], outcome::failed, 0, now));
    ASSERT_TRUE(core.wake_at());
    waits.push_back(
        std::chrono::duration_cast<std::chrono::seconds>(*core.wake_at() - now).count());
    EXPECT_TRUE(core.next(now).empty());
    now = *core.wake_at();
  }
  EXPECT_EQ(waits, (std::vector<std::int64_t>{1, 2, 4, 8, 16, 32, 60, 60, 60}));
  core.on_done(core.next(now).at(0), outcome::here, 0, now);
  EXPECT_EQ(core.lacking(), 0u);
}

TEST(RepairCore, WhatNobodyCanGiveTakesNoRoomFromTheRest) {
  repair_core core(two_at_a_time());
  ASSERT_TRUE(core.add(1, id(5), 2, "b"));
  EXPECT_EQ(core.untried(), 2u);
  for (const auto& one : core.next(0s))
    core.on_done(one, outcome::failed, 0, 0s);
  EXPECT_EQ(core.untried(), 0u);
  EXPECT_EQ(core.lacking(), 2u);
  ASSERT_TRUE(core.add(2, id(50), 3, "c"));
  EXPECT_EQ(core.untried(), 3u);
  core.forget(id(5), 2);
  EXPECT_EQ(core.untried(), 3u);
  EXPECT_EQ(core.lacking(), 3u);
}

TEST(RepairCore, APeerThatComesEndsTheWaiting) {
  repair_core core;
  ASSERT_TRUE(core.add(1, id(5), 1, "b"));
  core.on_done(core.next(0s).at(0), outcome::failed, 0, 0s);
  EXPECT_TRUE(core.next(0s).empty());
  core.hurry();
  EXPECT_EQ(core.next(0s).size(), 1u);
}

TEST(RepairCore, LetsGoOfWhatNobodyHas) {
  repair_core core;
  ASSERT_TRUE(core.add(1, id(5), 1, "b"));
  core.on_done(core.next(0s).at(0), outcome::gone, 0, 0s);
  EXPECT_EQ(core.lacking(), 0u);
}

TEST(RepairCore, TakesAReportOnceAndIsBounded) {
  repair_core::limits limits;
  limits.ranges_max = 2;
  limits.in_flight_max = 1;
  repair_core core(limits);
  EXPECT_TRUE(core.add(1, id(5), 4, "b"));
  EXPECT_TRUE(core.add(1, id(5), 1, "c"));
  EXPECT_TRUE(core.add(1, id(7), 2, "c"));
  EXPECT_EQ(core.lacking(), 4u);
  EXPECT_TRUE(core.add(1, id(20), 1, "c"));
  EXPECT_FALSE(core.add(1, id(30), 1, "c"));
  ASSERT_EQ(core.next(0s).size(), 1u);
  EXPECT_TRUE(core.add(1, id(5), 1, "b"));  // under way already
  EXPECT_EQ(core.lacking(), 5u);
}

TEST(RepairCore, TakesAnOfferThoughItRemembersAllThatItCan) {
  repair_core::limits limits;
  limits.ranges_max = 2;
  repair_core core(limits);
  ASSERT_TRUE(core.add(1, id(10), 1, "b"));
  ASSERT_TRUE(core.add(1, id(20), 1, "b"));
  EXPECT_TRUE(core.offer(1, id(10), 1, "returned"));
  EXPECT_TRUE(core.offer(1, id(30), 1, "returned"));
  EXPECT_TRUE(core.offer(1, id(40), 1, "returned"));
  EXPECT_FALSE(core.offer(1, id(50), 1, "returned"));
  EXPECT_EQ(core.next(0s).at(0).source, "returned");
}

TEST(RepairCore, PagesThatFailTogetherNeedTheRoomOfOneRange) {
  repair_core::limits limits;
  limits.ranges_max = 2;
  limits.in_flight_max = 50;
  repair_core core(limits);
  ASSERT_TRUE(core.add(1, id(0), 50, "b"));
  for (const auto& one : core.next(0s))
    EXPECT_TRUE(core.on_done(one, outcome::failed, 0, 0s));
  EXPECT_EQ(core.lacking(), 50u);
  EXPECT_EQ(core.next(1s).size(), 50u);
}

TEST(RepairCore, KeepsToItsRate) {
  repair_core::limits limits;
  limits.bytes_per_second = 4u << 20;
  repair_core core(limits);
  ASSERT_TRUE(core.add(1, id(0), 100, "b"));
  auto now = repair_core::time(0);
  int pages = 0;
  while (now < 10s) {
    for (const auto& one : core.next(now)) {
      core.on_done(one, outcome::here, 1u << 20, now);
      ++pages;
    }
    now = std::max(core.wake_at().value_or(now), now + 1ms);
  }
  EXPECT_GE(pages, 36);
  EXPECT_LE(pages, 48);
}

TEST(RepairCore, WhatWasFreedComesAgainWhenItIsAskedForByName) {
  repair_core core(two_at_a_time());
  core.forget(id(10), 2);
  core.forget(id(12), 1);
  core.forget(id(13), 1);
  core.revive(id(11), 2);
  for (const std::uint64_t page : {11, 12, 13})
    core.add(1, id(page), 1, "b");
  EXPECT_EQ(core.lacking(), 2u);
}

TEST(RepairCore, WhatIsFreedIsNotFetchedAnyMore) {
  repair_core core(two_at_a_time());
  ASSERT_TRUE(core.add(1, id(10), 10, "b"));
  const auto begun = core.next(0s);  // 10 and 11
  core.forget(id(11), 4);
  EXPECT_TRUE(core.wants(id(10)));
  EXPECT_FALSE(core.wants(id(11)));
  EXPECT_EQ(core.lacking(), 6u);  // 10, and 15 to 19
  core.on_done(begun[1], outcome::failed, 0, 0s);
  EXPECT_EQ(core.lacking(), 6u);
  EXPECT_TRUE(core.add(1, id(12), 1, "b"));  // a peer still has it
  EXPECT_EQ(core.lacking(), 6u);
  core.forget(id(17), 1);
  EXPECT_EQ(core.lacking(), 5u);
  core.on_done(begun[0], outcome::here, 0, 0s);
  std::vector<std::string> rest;
  while (core.lacking() > 0)
    for (const auto& one : core.next(1s)) {
      rest.push_back(one.page);
      core.on_done(one, outcome::here, 0, 0s);
    }
  EXPECT_EQ(rest, (std::vector<std::string>{id(15), id(16), id(18), id(19)}));
}

}  // namespace dunlin
