// What a node tells its watches, and what it claims to have proved.
#include "actors/watch/watch_core.hpp"

#include <gmock/gmock.h>

namespace dunlin::watching {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class WatchDesk : public testing::Test {
protected:
  wish wish_for(positions after, const std::string& prefix = "", time wait = 0ms) {
    return {++last_id, "B", prefix, std::move(after), {}, now + wait};
  }
  outcome at_once(const wish& what) { return core.on_wish(now, what).at(0).second; }
  watch_core::answers change(partition_id partition, std::uint64_t tick, const std::string& item) {
    return core.on_changes(partition, {{tick, item}});
  }

  watch_core core{{.waiting_max = 4, .changes_max = 8, .answer_bytes_max = 100}};
  time now = 10s;
  std::uint64_t last_id = 0;
};

TEST_F(WatchDesk, U12_AProofIsThatOfTheSlowestPartitionAndNeedsThemAll) {
  core.on_proven(1, 9s, 15);
  EXPECT_FALSE(at_once(wish_for({{1, 10}, {2, 20}})).proven);
  core.on_proven(2, 8s, 18);
  const auto said = at_once(wish_for({{1, 10}, {2, 20}}));
  EXPECT_EQ(said.proven, 8s);
  EXPECT_EQ(said.after, (positions{{1, 15}, {2, 20}}));
  core.on_proven_again({2, 3}, 9500ms);
  EXPECT_EQ(at_once(wish_for({{1, 10}, {2, 20}})).proven, 9s);
  EXPECT_FALSE(at_once(wish_for({{3, 0}})).proven);
}

TEST_F(WatchDesk, AChangeWakesTheWatchesOfEachOfItsPrefixesAndNoOthers) {
  for (const auto* prefix : {"", "a/", "a/a", "a/b"})
    EXPECT_THAT(core.on_wish(now, wish_for({{1, 10}}, prefix, 1s)), IsEmpty());
  EXPECT_THAT(change(1, 11, "Aa/b"), IsEmpty());
  EXPECT_THAT(change(1, 12, "Ca/b"), IsEmpty());
  EXPECT_THAT(change(1, 10, "Ba/b"), IsEmpty());
  std::vector<std::uint64_t> woken;
  for (const auto& [id, said] : change(1, 13, "Ba/b1")) {
    woken.push_back(id);
    EXPECT_THAT(said.changed, ElementsAre("a/b1"));
  }
  EXPECT_THAT(woken, ElementsAre(1, 2, 4));
  EXPECT_EQ(core.next_wake(), now + 1s);
  EXPECT_THAT(core.on_timer(now + 1s), SizeIs(1));
  EXPECT_EQ(core.waiting(), 0U);
}

TEST_F(WatchDesk, U12_AChangeThatWasOvertakenIsStillNamedHereAndAtAnyOtherNode) {
  core.on_proven(1, 9s, 10);
  change(1, 12, "Blater");
  const auto first = at_once(wish_for({{1, 10}}));
  EXPECT_EQ(first.after.at(1), 10U);
  change(1, 11, "Bearlier");
  auto again = wish_for(first.after);
  EXPECT_THAT(at_once(again).changed, ElementsAre("earlier", "later"));
  again.cursor = first.cursor;
  EXPECT_THAT(at_once(again).changed, ElementsAre("earlier"));
}

TEST_F(WatchDesk, Q7_AChangeOfManyKeysResetsTheWaitingWatchesThatMayHaveSome) {
  for (const auto* prefix : {"", "a/b/", "a0", "b/"})
    EXPECT_THAT(core.on_wish(now, wish_for({{1, 10}}, prefix, 1s)), IsEmpty());
  std::vector<std::uint64_t> woken;
  for (const auto& [id, reply] : change(1, 11, "Ba/\xff")) {
    woken.push_back(id);
    EXPECT_EQ(reply.is, outcome::kind::reset);
  }
  EXPECT_THAT(woken, ElementsAre(1, 2));
}

TEST_F(WatchDesk, AClientFromAnotherNodeHearsARepeatedChangeAfterAPause) {
  change(1, 11, "Bkey");
  EXPECT_THAT(core.on_wish(now, wish_for({{1, 10}}, "", 5s)), IsEmpty());
  EXPECT_THAT(core.on_timer(now + 50ms).at(0).second.changed, ElementsAre("key"));
}

TEST_F(WatchDesk, U12_APositionBelowTheBaseIsReset) {
  core.on_wish(now, wish_for({{1, 10}}, "", 1s));
  core.on_wish(now, wish_for({{1, 20}}, "", 1s));
  const auto reset = core.on_dropped(1, 20, true);
  ASSERT_THAT(reset, SizeIs(1));
  EXPECT_EQ(reset[0].first, 1U);
  EXPECT_EQ(reset[0].second.is, outcome::kind::reset);
  EXPECT_EQ(at_once(wish_for({{1, 19}})).is, outcome::kind::reset);
}

TEST_F(WatchDesk, U12_ForgottenChangesResetOnlyThoseWhoMayLackThem) {
  core.on_wish(now, wish_for({{1, 10}}, "", 1s));
  for (std::uint64_t tick = 11; tick <= 20; ++tick)
    change(1, tick, "Cother");
  EXPECT_EQ(core.on_end_wait(1).at(0).second.is, outcome::kind::answered);
  EXPECT_EQ(at_once(wish_for({{1, 11}})).is, outcome::kind::reset);
  EXPECT_EQ(at_once(wish_for({{1, 12}})).is, outcome::kind::answered);
  auto own = wish_for({{1, 10}});
  own.cursor = 2;
  EXPECT_EQ(at_once(own).is, outcome::kind::answered);
}

TEST_F(WatchDesk, AResetReplacesAnAnswerThatIsTooLong) {
  change(1, 11, "B" + std::string(60, 'a'));
  EXPECT_EQ(at_once(wish_for({{1, 10}})).is, outcome::kind::answered);
  change(1, 12, "B" + std::string(60, 'b'));
  EXPECT_EQ(at_once(wish_for({{1, 10}})).is, outcome::kind::reset);
}

TEST_F(WatchDesk, AnAccountThatSharesLeavesPlacesForOthers) {
  const auto is_refused = [this](const std::string& account) {
    auto what = wish_for({{1, 10}}, "", 1s);
    what.account = account;
    const auto said = core.on_wish(now, what);
    return !said.empty() && said[0].second.is == outcome::kind::refused;
  };
  EXPECT_FALSE(is_refused("greedy"));
  EXPECT_FALSE(is_refused("greedy"));
  EXPECT_TRUE(is_refused("greedy"));
  EXPECT_FALSE(is_refused("modest"));
  EXPECT_FALSE(is_refused(""));
  EXPECT_TRUE(is_refused(""));
}

}  // namespace
}  // namespace dunlin::watching
