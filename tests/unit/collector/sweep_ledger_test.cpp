#include "actors/collector/sweep_ledger.hpp"

#include "messages/bucket_hash.hpp"
#include "messages/page_id.hpp"

#include <gtest/gtest.h>

namespace sweep_ledger_test {

using namespace dunlin;
using namespace dunlin::collector;
using namespace std::chrono_literals;

namespace {

const std::string bucket(16, 'b');

std::string page(std::uint64_t number) { return page_at(std::string(16, '\0'), number); }

/// Two partitions, of which the second one owns the bucket.
v1::ClusterMap two_partitions(std::uint64_t epoch = 1) {
  v1::ClusterMap map;
  map.set_epoch(epoch);
  auto& set = *map.add_replica_sets();
  set.set_id(7);
  set.set_order(epoch);
  const auto hash = bucket_hash(bucket);
  for (const std::uint32_t id : {1, 2}) {
    auto& partition = *map.add_partitions();
    partition.set_id(id);
    partition.set_first_hash(id == 1 ? 0 : hash);
    partition.set_last_hash(id == 1 ? hash - 1 : UINT64_MAX);
  }
  return map;
}

held_item pages_of(const std::string& key, std::vector<std::string> pages) {
  held_item held;
  held.item.set_bucket_id(bucket);
  held.item.set_key(key);
  held.replica_set = 7;
  held.pages = std::move(pages);
  return held;
}

/// Which of an upload's parts these are does not matter to the ledger.
held_item part_of(const std::string& key, std::vector<std::string> pages) {
  auto held = pages_of(key, std::move(pages));
  held.item.set_upload_id(std::string(16, 'u'));
  return held;
}

struct SweepLedger : testing::Test {
  SweepLedger() { ledger.begin(two_partitions()); }

  /// So many items of a page each that nothing names, and so many whose pages are named.
  void sweep(std::uint64_t strangers, std::uint64_t named, bool old = false) {
    now += 1h;
    ledger.begin(two_partitions(epoch));
    fences = frees = 0;
    for (std::uint64_t i = 0; i < strangers; ++i) {
      const std::set<std::string> all_old{page(3 * i)};
      look(pages_of("s" + std::to_string(i), {page(3 * i)}),
           old ? all_old : std::set<std::string>{});
    }
    for (std::uint64_t i = 0; i < named; ++i)
      look(pages_of("n" + std::to_string(i), {}), {});
    ledger.end();
  }
  /// Uploads whose pages come in so many batches each. Forgotten ones could have been found before.
  void look_at_uploads(std::uint64_t count, std::uint64_t batches, bool forgotten) {
    for (std::uint64_t batch = 0; batch < batches; ++batch)
      for (std::uint64_t i = 0; i < count; ++i) {
        const auto first = page((1ull << 40) + 3 * (i * batches + batch));
        const auto key = (forgotten ? "forgotten" : "known") + std::to_string(i);
        look(part_of(key, forgotten ? std::vector{first} : std::vector<std::string>{}), {first});
      }
  }
  void look(const held_item& item, const std::set<std::string>& old, bool gone = false) {
    const auto todo = ledger.judge(now, item, old, gone);
    fences += todo.fence.pages.size();
    frees += todo.free.pages.size();
    if (!todo.fence.pages.empty()) ledger.fenced(now, todo.fence, free(todo.fence));
  }

  sweep_ledger ledger{{.apart = 30min}};
  sweep_ledger::time now{};
  std::uint64_t epoch = 1;
  std::size_t fences = 0, frees = 0;
};

}  // namespace

TEST_F(SweepLedger, BelievesOnlyThePartitionThatTheMapNames) {
  const auto item = pages_of("k", {}).item;
  EXPECT_TRUE(ledger.believes(item, 2, 10));
  EXPECT_FALSE(ledger.believes(item, 1, 10));
  EXPECT_FALSE(ledger.believes(item, 0, 10));
  ledger.begin({});
  EXPECT_FALSE(ledger.believes(item, 2, 10));
}

TEST_F(SweepLedger, NeverAgainBelievesAPartitionThatHasForgottenChanges) {
  const auto item = pages_of("k", {}).item;
  EXPECT_TRUE(ledger.believes(item, 2, 10));
  EXPECT_FALSE(ledger.believes(item, 2, 9));
  EXPECT_FALSE(ledger.believes(item, 2, 11));
  ledger.leave(now, pages_of("k", {page(1)}));
  ledger.end();
  ASSERT_EQ(ledger.brakes().count(2), 1u);
  EXPECT_TRUE(ledger.brakes().at(2).went_back);
}

TEST_F(SweepLedger, AnotherLifeKnowsWhatThisOneHasHeard) {
  const auto item = pages_of("k", {}).item;
  ledger.believes(item, 2, 10);
  EXPECT_EQ(ledger.heard(), "2 10 0\n");
  sweep_ledger next;
  next.begin(two_partitions());
  ASSERT_TRUE(next.recall(ledger.heard()));
  EXPECT_EQ(next.gone_back(), 0u);
  EXPECT_FALSE(next.believes(item, 2, 9));
  EXPECT_EQ(next.gone_back(), 1u);

  sweep_ledger last;
  last.begin(two_partitions());
  ASSERT_TRUE(last.recall(next.heard()));
  EXPECT_EQ(last.gone_back(), 1u);
  EXPECT_FALSE(last.believes(item, 2, 1000));
  EXPECT_EQ(last.heard(), "2 1000 1\n");
}

TEST_F(SweepLedger, ADamagedTextCountsAsNothingHeard) {
  EXPECT_TRUE(ledger.recall(""));
  for (const auto* text : {"2 10", "2 10 0", "2 10 0\n3", "2 10 7\n", "2 -10 0\n", "x",
                           "2 10 0\nx\n", "2 99999999999999999999 0\n", "3 1 0\n2 1 0\n", "\n"}) {
    SCOPED_TRACE(text);
    EXPECT_FALSE(ledger.recall(text));
    EXPECT_EQ(ledger.heard(), "");
    EXPECT_EQ(ledger.gone_back(), 0u);
  }
}

TEST_F(SweepLedger, FencesInTheSecondSweepAndFreesInTheThird) {
  sweep(3, 0);
  EXPECT_EQ(fences + frees, 0u);
  sweep(3, 0);
  EXPECT_EQ(fences, 3u);
  EXPECT_EQ(frees, 0u);
  sweep(3, 0);
  EXPECT_EQ(fences, 0u);
  EXPECT_EQ(frees, 3u);
}

TEST_F(SweepLedger, SweepsThatFollowSoonAreOne) {
  sweep(1, 0);
  now -= 50min;
  sweep(1, 0);
  EXPECT_EQ(fences, 0u);
  now -= 30min;
  sweep(1, 0);
  EXPECT_EQ(fences, 1u);
}

TEST_F(SweepLedger, StartsAnewWhenTheMapHasChanged) {
  sweep(1, 0);
  epoch = 2;
  sweep(1, 0);
  EXPECT_EQ(fences, 0u);
  sweep(1, 0);
  EXPECT_EQ(fences, 1u);
}

TEST_F(SweepLedger, StartsAnewForAnotherPartitionButNotForChangesElsewhere) {
  const auto fresh = ledger;
  for (const auto is_handed_over : {true, false}) {
    ledger = fresh;
    sweep(1, 0);
    auto map = two_partitions();
    map.set_epoch(2);
    map.mutable_partitions(is_handed_over ? 1 : 0)->set_id(3);
    ledger.begin(map);
    const auto todo = ledger.judge(now + 24h, pages_of("s0", {page(0)}), {}, false);
    EXPECT_EQ(todo.fence.pages.empty(), is_handed_over);
  }
}

TEST_F(SweepLedger, StartsAnewAlsoWhenTheFirstSweepAfterAChangeWasBrokenOff) {
  sweep(1, 0);
  now += 1h;
  epoch = 2;
  ledger.begin(two_partitions(epoch));
  ledger.abandon();
  sweep(1, 0);
  EXPECT_EQ(fences, 0u);
  sweep(1, 0);
  EXPECT_EQ(fences, 1u);
}

TEST_F(SweepLedger, ASweepThatWasBrokenOffCostsNoNoteUnderTheSameMap) {
  sweep(1, 0);
  ledger.begin(two_partitions());
  ledger.abandon();
  sweep(1, 0);
  EXPECT_EQ(fences, 1u);
}

TEST_F(SweepLedger, WhatWasFoundInTimeIsNoSignOfForgettingLater) {
  sweep(300, 400);
  epoch = 2;
  sweep(300, 400, true);
  EXPECT_EQ(fences, 0u);
  sweep(300, 400, true);
  EXPECT_TRUE(ledger.brakes().empty());
  EXPECT_EQ(fences, 300u);
  sweep(300, 400, true);
  EXPECT_EQ(frees, 300u);
}

TEST_F(SweepLedger, StopsWhereAPartitionKnowsTooLittle) {
  struct row {
    std::uint64_t strangers, named;
    bool old, stops;
  };
  for (const auto& [strangers, named, old, stops] :
       {row{100, 0, false, false}, row{101, 0, false, true}, row{101, 0, true, true},
        row{5000, 5000, false, false}, row{5000, 4000, false, true}, row{101, 9000, true, true},
        row{101, 10'000, true, false}, row{900, 99'900, true, false}}) {
    SCOPED_TRACE(std::to_string(strangers) + " of " + std::to_string(strangers + named) +
                 (old ? ", old" : ""));
    ledger = sweep_ledger{{.apart = 30min}};
    sweep(strangers, named, old);
    EXPECT_EQ(ledger.brakes().contains(2), stops);
    sweep(strangers, named, old);
    EXPECT_EQ(fences, stops ? 0 : strangers);
  }
}

TEST_F(SweepLedger, LargeObjectsCountOnceHoweverManyBatchesTheyComeIn) {
  struct row {
    std::uint64_t forgotten_large, forgotten_small, known_large;
    bool stops;
  };
  for (const auto& [forgotten_large, forgotten_small, known_large, stops] :
       {row{1000, 0, 0, true}, row{150, 0, 1000, true}, row{0, 500, 500, true},
        row{0, 101, 2000, true}, row{100, 0, 500, false}, row{0, 100, 500, false}}) {
    SCOPED_TRACE(std::to_string(forgotten_large) + " large, " + std::to_string(forgotten_small) +
                 " small beside " + std::to_string(known_large));
    ledger = sweep_ledger{{.apart = 30min}};
    ledger.begin(two_partitions());
    look_at_uploads(forgotten_large, 200, true);
    look_at_uploads(known_large, 200, false);
    for (std::uint64_t i = 0; i < forgotten_small; ++i)
      look(pages_of("s" + std::to_string(i), {page(3 * i)}), {page(3 * i)});
    ledger.end();
    EXPECT_EQ(ledger.brakes().contains(2), stops);
  }
}

TEST_F(SweepLedger, AnObjectThatGoesOnInTheNextBatchCountsOnce) {
  for (std::uint64_t i = 0; i < 20'000; ++i) {
    auto known = pages_of("large", {});
    known.goes_on = i > 0;
    look(known, {});
  }
  for (std::uint64_t i = 0; i < 150; ++i)
    look(pages_of("s" + std::to_string(i), {page(3 * i)}), {page(3 * i)});
  ledger.end();
  ASSERT_TRUE(ledger.brakes().contains(2));
  EXPECT_EQ(ledger.brakes().at(2).items, 151u);
}

TEST_F(SweepLedger, UploadsThatItCannotRememberAreNotCounted) {
  ledger = sweep_ledger{{.apart = 30min, .notes_max = 300}};
  ledger.begin(two_partitions());
  look_at_uploads(30'000, 1, false);
  for (std::uint64_t i = 0; i < 101; ++i)
    look(pages_of("s" + std::to_string(i), {page(3 * i)}), {page(3 * i)});
  ledger.end();
  EXPECT_TRUE(ledger.brakes().contains(2));
}

// A partition that forgets while a sweep is under way.
TEST_F(SweepLedger, OldAndYoungStrangersAreTooManyTogether) {
  now += 1h;
  ledger.begin(two_partitions());
  for (std::uint64_t i = 0; i < 200; ++i) {
    const std::set<std::string> itself{page(3 * i)};
    look(pages_of("s" + std::to_string(i), {page(3 * i)}),
         i % 2 == 0 ? itself : std::set<std::string>{});
  }
  ledger.end();
  EXPECT_TRUE(ledger.brakes().contains(2));
}

TEST_F(SweepLedger, GoesOnWhenThePartitionKnowsEnoughAgain) {
  sweep(500, 10, true);
  sweep(500, 10, true);
  EXPECT_EQ(ledger.brakes().at(2).sweeps, 2u);
  EXPECT_EQ(ledger.brakes().at(2).strangers, 500u);
  EXPECT_EQ(ledger.brakes().at(2).items, 510u);
  sweep(20, 490, true);
  EXPECT_TRUE(ledger.brakes().empty());
  sweep(20, 490, true);
  EXPECT_EQ(fences, 20u);
}

TEST_F(SweepLedger, ALargeUploadThatBrokeOffIsOneStranger) {
  for (int sweeps = 0; sweeps < 3; ++sweeps) {
    now += 1h;
    ledger.begin(two_partitions());
    for (std::uint64_t batch = 0; batch < 500; ++batch)
      look(pages_of("large", {page(2 * batch), page(2 * batch + 1)}), {});
    ledger.end();
  }
  EXPECT_TRUE(ledger.brakes().empty());
  EXPECT_EQ(frees, 1000u);
}

TEST_F(SweepLedger, WhatADeletedBucketLeftGoesThoughThereIsMuchOfIt) {
  for (int sweeps = 0; sweeps < 3; ++sweeps) {
    now += 1h;
    ledger.begin(two_partitions());
    for (std::uint64_t i = 0; i < 300; ++i)
      look(pages_of("k" + std::to_string(i), {page(2 * i)}), {page(2 * i)}, true);
    ledger.end();
  }
  EXPECT_TRUE(ledger.brakes().empty());
  EXPECT_EQ(frees, 300u);
}

TEST_F(SweepLedger, DoesNothingAfterASweepThatHasNotHeardMuchOfThePartition) {
  sweep(5, 0);
  now += 1h;
  ledger.begin(two_partitions());
  look(pages_of("s0", {page(0)}), {});
  ledger.leave(now, pages_of("s1", {page(3)}));
  ledger.end();
  EXPECT_EQ(fences, 1u);  // of what the sweep before had found
  sweep(5, 0);
  EXPECT_EQ(fences + frees, 0u);
  sweep(5, 0);
  EXPECT_EQ(fences + frees, 5u);
}

TEST_F(SweepLedger, RemembersNoMoreThanItMayAndStillFreesAll) {
  ledger = sweep_ledger{{.apart = 30min, .notes_max = 30}};
  std::size_t freed = 0;
  for (int sweeps = 0; sweeps < 12; ++sweeps) {
    now += 1h;
    ledger.begin(two_partitions());
    for (std::uint64_t i = freed; i < 90; ++i)
      look(pages_of("s" + std::to_string(i), {page(3 * i)}), {});
    ledger.end();
    freed += std::exchange(frees, 0);
  }
  EXPECT_EQ(freed, 90u);
}

}  // namespace sweep_ledger_test
