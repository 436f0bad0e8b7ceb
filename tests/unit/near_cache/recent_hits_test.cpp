// Hits of a bounded cache that requests repeat without a message.
#include "runtime/client/recent_hits.hpp"
#include "tests/unit/near_cache/shell_fixture.hpp"

namespace dunlin::testing_near_cache {

class RecentHits : public NearCacheActor {
protected:
  RecentHits() {
    options.recent = recent;
    start();
    look("b");
  }

  /// Does what a client does when it has found nothing.
  void look_and_keep(const std::function<void()>& meanwhile = [] {}) {
    const auto asked = recent->begin(cache.id(), cache_time(&system)).value();
    const auto said = look("b");
    meanwhile();
    recent->keep(asked, "b", said->answer.value());
  }
  std::optional<cache_answer> repeat() {
    return recent->find(cache.id(), "b", cache_time(&system));
  }

  std::shared_ptr<cluster_io::recent_hits> recent = std::make_shared<cluster_io::recent_hits>();
};

TEST_F(RecentHits, AHitIsRepeatedBrieflyWithItsAgeAndIsCounted) {
  advance(100ms);
  look_and_keep();
  advance(5ms, 1ms);
  EXPECT_EQ(repeat().value().age, 105ms);
  EXPECT_EQ(figure("hits_total"), 2u);
  EXPECT_EQ(figure("lookups_total"), 3u);
  advance(5ms, 1ms);
  EXPECT_FALSE(repeat());
}

TEST_F(RecentHits, NoHitIsRepeatedBeyondTheStalenessBound) {
  const auto asked = recent->begin(cache.id(), 1ms).value();
  recent->keep(asked, "b",
               {.record = record("one", 5), .from_cache = true, .age = 998ms, .age_max = 1000ms});
  EXPECT_TRUE(recent->find(cache.id(), "b", 3ms));
  EXPECT_FALSE(recent->find(cache.id(), "b", 4ms));
}

TEST_F(RecentHits, WhateverTheCacheHearsEndsTheRepeatsAlsoOfAnAnswerOnItsWay) {
  const std::function<void()> changes[]{
      [&] {
        tell(cache_changes{0, {{++world.tick, "b"}}});
      },
      [&] {
        call<accepted>(cache_written{0, "b"});
      },
      [&] {
        tell(cache_dropped{0, ++world.tick});
      },
      [&] { call<accepted>(drop_cache{}); },
      [&] { call<accepted>(set_cache{.staleness_max = 900ms}); },
      [&] { look("b", true); },
      [&] { recent->forget_all(); },
  };
  for (const auto& change : changes) {
    SCOPED_TRACE(&change - changes);
    look("b");
    look_and_keep();
    ASSERT_TRUE(repeat());
    change();
    EXPECT_FALSE(repeat());
    look("b");
    look_and_keep(change);
    EXPECT_FALSE(repeat());
  }
}

}  // namespace dunlin::testing_near_cache
