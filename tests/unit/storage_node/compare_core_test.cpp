#include "actors/storage_node/compare_core.hpp"

#include "messages/page_id.hpp"

#include <gtest/gtest.h>

namespace dunlin {

using namespace std::chrono_literals;
using question = compare_core::question;
using kind = question::kind;

static question pages_of(const question& of, std::uint32_t set, std::uint64_t behind = 0) {
  auto made = of;
  made.what = kind::pages;
  made.replica_set = set;
  made.behind = behind;
  return made;
}

/// The early questions show differences, so the real ones are due at 2 s.
static void meet(compare_core& core, const std::map<node_id, std::uint64_t>& connected,
                 const compare_core::shared_sets& shared) {
  EXPECT_TRUE(core.on_peers(connected, shared, 0s));
  while (const auto asked = core.next(0s))
    core.on_answered(*asked, {pages_of(*asked, 1)}, 0s);
}

TEST(CompareCore, EqualSetsCountAtOnceAndAreComparedAgainWhenPagesHaveSettled) {
  compare_core core;
  core.on_peers({{"b", 1}}, {{"b", {1}}}, 0s);
  core.on_answered(core.next(0s).value(), {}, 0s);
  EXPECT_TRUE(core.uncompared().empty());
  EXPECT_FALSE(core.next(1s));
  const auto again = core.next(2s).value();
  EXPECT_EQ(again.what, kind::sets);
  core.on_answered(again, {pages_of(again, 1)}, 2s);
  EXPECT_EQ(core.uncompared(), std::set<node_id>{"b"});
  EXPECT_EQ(core.next(2s).value().what, kind::pages);
}

TEST(CompareCore, KnowsWithWhomItHasYetToCompare) {
  compare_core core({}, {"b", "c", "x"});
  EXPECT_EQ(core.uncompared(), (std::set<node_id>{"b", "c", "x"}));  // before it knows a map
  meet(core, {{"b", 1}}, {{"b", {1, 2}}, {"c", {2}}});
  EXPECT_EQ(core.uncompared(), (std::set<node_id>{"b", "c"}));
  EXPECT_FALSE(core.next(1s));
  const auto asked = core.next(2s);
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->peer, "b");
  EXPECT_EQ(asked->sets, (std::vector<std::uint32_t>{1, 2}));
  EXPECT_FALSE(core.next(2s));  // one at a time
  core.on_answered(*asked, {}, 2s);
  EXPECT_EQ(core.uncompared(), std::set<node_id>{"c"});
  EXPECT_FALSE(core.on_peers({{"b", 1}}, {{"b", {1, 2}}, {"c", {2}}}, 3s));
  EXPECT_FALSE(core.wake_at());
}

TEST(CompareCore, ComparesAPeerThatCameAgainOrSharesMore) {
  compare_core core;
  const auto compare = [&](compare_core::time now) {
    const auto asked = core.next(now);
    if (asked) core.on_answered(*asked, {}, now);
    return asked.has_value();
  };
  meet(core, {{"b", 1}}, {{"b", {1}}});
  EXPECT_TRUE(compare(2s));
  core.on_peers({{"b", 2}}, {{"b", {1}}}, 10s);
  EXPECT_TRUE(compare(12s));
  core.on_peers({}, {{"b", {1}}}, 20s);
  EXPECT_TRUE(core.uncompared().empty());  // nothing was missing when it went
  core.on_peers({{"b", 2}}, {{"b", {1}}}, 21s);
  EXPECT_EQ(core.uncompared(), std::set<node_id>{"b"});
  EXPECT_TRUE(compare(23s));
  core.on_peers({{"b", 2}}, {{"b", {1, 5}}}, 30s);
  EXPECT_TRUE(compare(32s));
  EXPECT_FALSE(compare(40s));
}

TEST(CompareCore, FollowsDifferencesToTheirEndAndCountsThem) {
  compare_core core;
  meet(core, {{"b", 1}}, {{"b", {1, 2}}});
  const auto first = *core.next(2s);
  core.on_answered(first, {pages_of(first, 1, 30), pages_of(first, 2, 12)}, 2s);
  EXPECT_EQ(core.behind(), 42u);
  auto asked = *core.next(2s);
  EXPECT_EQ(asked.replica_set, 1u);
  asked.after = "x";
  asked.behind = 10;
  core.on_answered(asked, {asked}, 2s);
  EXPECT_EQ(core.behind(), 22u);
  asked = *core.next(2s);
  EXPECT_EQ(asked.replica_set, 2U);  // the sets take turns
  core.on_answered(asked, {}, 2s);
  asked = *core.next(2s);
  EXPECT_EQ(asked.after, "x");
  core.on_answered(asked, {}, 2s);
  EXPECT_TRUE(core.uncompared().empty());
  EXPECT_EQ(core.behind(), 0u);
}

TEST(CompareCore, EachSetIsListedAtOnePeerAtATimeAndNotAllAtTheSame) {
  compare_core core;
  meet(core, {{"b", 1}, {"c", 1}}, {{"b", {1}}, {"c", {1}}});
  for (int peer = 0; peer < 2; ++peer) {
    const auto first = *core.next(2s);
    std::vector<question> lists;
    for (std::uint32_t set = 0; set < 12; ++set)
      lists.push_back(pages_of(first, set));
    core.on_answered(first, lists, 2s);
  }
  std::set<std::pair<std::uint32_t, node_id>> sources;
  std::set<node_id> peers;
  for (int list = 0; list < 60; ++list) {
    const auto asked = *core.next(2s);
    sources.emplace(asked.replica_set, asked.peer);
    peers.insert(asked.peer);
    core.on_answered(asked, {asked}, 2s);
  }
  EXPECT_EQ(sources.size(), 12U);
  EXPECT_EQ(peers.size(), 2U);
}

TEST(CompareCore, NeverGivesAPeerUpAndGoesOnWithOthers) {
  compare_core core;
  meet(core, {{"b", 1}, {"c", 1}}, {{"b", {1}}, {"c", {1}}});
  const auto failing = *core.next(2s);
  core.on_failed(failing, 2s);
  const auto other = core.next(2s);
  ASSERT_TRUE(other);
  EXPECT_NE(other->peer, failing.peer);
  core.on_answered(*other, {}, 2s);
  auto now = compare_core::time(2s);
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(core.wake_at());
    EXPECT_LE(*core.wake_at() - now, 30s);
    now = *core.wake_at();
    core.on_failed(*core.next(now), now);
  }
  EXPECT_EQ(core.uncompared(), std::set{failing.peer});
}

TEST(CompareCore, AnAnswerOfAPeersFormerLifeChangesNothing) {
  compare_core core;
  meet(core, {{"b", 1}}, {{"b", {1}}});
  const auto old = *core.next(2s);
  core.on_peers({{"b", 2}}, {{"b", {1}}}, 2s);
  core.on_answered(old, {}, 2s);
  EXPECT_EQ(core.uncompared(), std::set<node_id>{"b"});
  EXPECT_TRUE(core.next(4s));
}

TEST(CompareCore, ASetInDoubtIsComparedAnew) {
  compare_core core;
  meet(core, {{"b", 1}, {"c", 1}}, {{"b", {1}}, {"c", {2}}});
  core.on_answered(*core.next(2s), {}, 2s);
  core.on_answered(*core.next(2s), {}, 2s);
  core.doubt(1, 3s);
  EXPECT_EQ(core.uncompared(), std::set<node_id>{"b"});
  EXPECT_EQ(core.next(5s)->peer, "b");
}

TEST(CompareCore, WhoStaysIsComparedAgainAndWhatIsOnItsWayGetsTime) {
  compare_core core;
  meet(core, {{"b", 1}}, {{"b", {1}}});
  core.on_answered(*core.next(2s), {}, 2s);
  core.on_peers({{"b", 1}}, {{"b", {1}}}, 601s);
  EXPECT_FALSE(core.wake_at());
  core.on_peers({{"b", 1}}, {{"b", {1}}}, 602s);
  EXPECT_TRUE(core.uncompared().empty());
  const auto asked = *core.next(604s);
  EXPECT_TRUE(asked.routine);
  auto suspects = pages_of(asked, 1, 1);
  suspects.suspects = {"page"};
  core.on_answered(asked, {suspects}, 604s);
  EXPECT_EQ(core.behind(), 0u);
  EXPECT_FALSE(core.next(605s));
  EXPECT_EQ(core.next(606s)->suspects, std::vector<std::string>{"page"});
}

// ---- ranges ----

struct RangesOfASet : ::testing::Test {
  range_digests here = range_digests(digest_ranges), there = range_digests(digest_ranges);
  static std::string page(int range, std::uint64_t n) {
    return page_at(static_cast<char>(range) + std::string(page_id_bytes - 1, '\0'), n);
  }
  void put(range_digests& at, int range, std::uint64_t first, std::uint64_t last) {
    for (auto n = first; n <= last; ++n)
      at[static_cast<std::size_t>(range)].add(page(range, n));
  }
  /// First and last range of each list.
  std::vector<std::pair<int, int>> lists(std::uint64_t list_max = 100) {
    std::vector<std::pair<int, int>> found;
    for (const auto& one : lists_of({}, here, there, list_max)) {
      const auto of = [](const std::string& id) { return static_cast<unsigned char>(id.front()); };
      found.emplace_back(one.after.empty() ? 0 : of(one.after) + 1, of(one.last));
    }
    return found;
  }
};

TEST_F(RangesOfASet, OnlyThoseThatDifferAreListed) {
  for (int range = 0; range < 256; ++range)
    for (auto* at : {&here, &there})
      put(*at, range, 1, 90);
  EXPECT_TRUE(lists().empty());
  put(there, 0, 91, 91);
  put(there, 77, 91, 92);
  put(there, 255, 91, 91);
  EXPECT_EQ(lists(), (std::vector<std::pair<int, int>>{{0, 0}, {77, 77}, {255, 255}}));
  EXPECT_EQ(lists_of({}, here, there, 100).at(1).behind, 2u);
}

TEST_F(RangesOfASet, SmallOnesAreListedTogether) {
  for (const int range : {3, 9, 200})
    put(there, range, 1, 40);
  EXPECT_EQ(lists(), (std::vector<std::pair<int, int>>{{3, 9}, {200, 200}}));
  EXPECT_EQ(lists(1000), (std::vector<std::pair<int, int>>{{3, 200}}));
}

TEST_F(RangesOfASet, AsManyPagesAreNotTheSamePages) {
  put(here, 5, 1, 10);
  put(there, 5, 2, 11);
  EXPECT_EQ(lists().size(), 1u);
}

TEST_F(RangesOfASet, WhatOnlyThisNodeHasIsTheOthersBusiness) {
  put(here, 5, 1, 10);
  EXPECT_TRUE(lists().empty());
}

TEST(PageDigest, IsTheSameOnEveryNodeAndRelease) {  // peers compare what they have stored
  page_digest digest;
  digest.add(std::string("0123456789abcdef"));
  const auto alone = digest;
  digest.add(std::string(16, '\0'));
  digest.remove(std::string(16, '\0'));
  EXPECT_EQ(digest, alone);
  EXPECT_EQ(alone.sum, 0x461087bbde5a16ddu);
}

}  // namespace dunlin
