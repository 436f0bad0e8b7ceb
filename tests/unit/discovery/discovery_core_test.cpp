// Gossip and failure detection among cores (D1 to D5). A failure prints its seed.
#include "tests/unit/discovery/swarm.hpp"

#include <gtest/gtest.h>

namespace dunlin::discovery::test {

namespace {

const auto n0 = swarm::name(0), n1 = swarm::name(1), n2 = swarm::name(2);

template <class Test>
void for_seeds(std::uint64_t count, Test test) {
  for (std::uint64_t seed = 1; seed <= count && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    test(seed);
  }
}

void claim(swarm& all, const node_id& liar, const node_id& to, const member& what) {
  all.turn(to, [&](auto& it) { return it.on_gossip(all.now(), liar, {.members = {what}}); });
}

}  // namespace

TEST(Discovery, D1ALeaseIsSuspectedThenFailedUnlessAnyDaemonRenewsIt) {
  swarm all{8, 1};
  all.lease(n0, "kept", 2s);
  all.lease(n0, "dropped", 2s);
  for (std::size_t second = 1; second <= 6; ++second) {
    all.run_for(1s);
    all.lease(swarm::name(second / 2), "kept", 2s);
    if (second == 3) {
      EXPECT_EQ(all.count("web/dropped", health::suspected), 8u);
    }
  }
  EXPECT_EQ(all.count("web/kept", health::alive), 8u);
  EXPECT_EQ(all.count("web/dropped", health::failed), 8u);
  EXPECT_FALSE(all.ever[health::suspected].contains("web/kept"));
}

TEST(Discovery, D1ALeaseEndsThoughItsKeeperHasDiedWithIt) {
  swarm all{8, 1};
  all.lease(n0, "a", 2s);
  all.run_for(1s);
  all.kill(n0, true);
  EXPECT_TRUE(all.run_until([&] { return all.count("web/a", health::failed) == 7; }, 10s));
}

TEST(Discovery, ADaemonThatStoodStillGivesLeasesTheirTimeAgain) {
  swarm all{5, 1};
  all.lease(n0, "a", 2s);
  all.pause(n0, 3s);
  all.run_for(4s);
  all.lease(n0, "a", 2s);
  EXPECT_FALSE(all.ever[health::suspected].contains("web/a"));
}

TEST(Discovery, D2PairsReconcileWhatNoRumourHasBrought) {
  for_seeds(20, [](auto seed) {
    swarm all{10, seed};
    all.lost_percent = 100;
    for (std::size_t i = 0; i < 10; ++i)
      all.lease(swarm::name(i), "i" + std::to_string(i), 1h);
    all.run_for(400ms);
    all.lost_percent = 0;
    all.is_dropped = [&](const gossip& what) { return what.what == gossip::kind::compare; };
    all.run_for(5s);
    EXPECT_FALSE(all.agree());
    all.is_dropped = [](auto&) { return false; };
    EXPECT_TRUE(all.run_until([&] { return all.agree(); }, 120s));
    EXPECT_EQ(all.count("web/i3", health::alive), 10u);
  });
}

TEST(Discovery, D3ANewNodeTellsOneDaemonAndAllLearnOfItWithoutItsHelp) {
  for_seeds(200, [](auto seed) {
    swarm all{50, seed};
    all.is_lost = [](auto& from, auto& to) { return from == "new" && to != n0; };
    all.start("new");
    all.link("new", n0);
    EXPECT_TRUE(all.run_until([&] { return all.count("new", health::alive) == 51; }, 500ms));
  });
}

TEST(Discovery, D4WhoIsKilledIsSuspectedThenFailedAndHealedWhenItReturns) {
  for_seeds(50, [](auto seed) {
    swarm all{20, seed};
    all.run_for(2s);
    all.kill(n1, true);
    all.run_for(1s);
    EXPECT_EQ(all.count(n1, health::suspected), 19u);
    EXPECT_TRUE(all.run_until([&] { return all.count(n1, health::failed) == 19; }, 3s));
    all.start(n1, 2);
    all.link(n1, n0);
    EXPECT_TRUE(all.run_until([&] { return all.count(n1, health::failed) == 0; }, 500ms));
    // Until then those without a link may suspect it again.
    for (std::size_t other = 2; other < 20; ++other)
      all.link(n1, swarm::name(other));
    EXPECT_TRUE(all.run_until([&] { return all.count(n1, health::alive) == 20; }, 500ms));
    EXPECT_EQ(all.ever[health::suspected], std::set{n1});
  });
}

TEST(Discovery, D4WhoFallsSilentFailsLaterAndWhoOnlyPausesNever) {
  for_seeds(100, [](auto seed) {
    swarm all{20, seed};
    all.run_for(2s);
    for (const auto& one : {n0, n1, n2})
      all.pause(one, 4s);
    all.run_for(30s);
    EXPECT_TRUE(all.ever[health::failed].empty());
    EXPECT_TRUE(all.agree());
    all.kill(n0, false);
    const auto took = all.run_until([&] { return all.count(n0, health::failed) == 19; }, 10s);
    EXPECT_GT(took.value_or(0s), 5s);
  });
}

TEST(Discovery, ABrokenLinkBetweenTwoAccusesNeither) {
  swarm all{5, 1};
  all.is_lost = [](auto& from, auto& to) { return std::set{from, to} == std::set{n0, n1}; };
  all.turn(n0, [&](auto& it) { return it.on_link_down(all.now(), n1, true); });
  all.run_for(60s);
  EXPECT_TRUE(all.ever[health::suspected].empty());
}

TEST(Discovery, ADaemonThatHearsNothingDoubtsItselfAndFailsNobodyElsewhere) {
  swarm all{8, 1};
  all.is_lost = [](auto&, auto& to) { return to == n0; };
  all.run_for(12s);
  EXPECT_GE(all.core(n0).self_doubt(), 2);
  all.run_for(120s);
  for (std::size_t i = 1; i < 8; ++i)
    EXPECT_EQ(all.core(n1).view().find(swarm::name(i))->state, health::alive) << i;
}

TEST(Discovery, WithAFifthOfAllMessagesLostNobodyFailsAndAllAgreeInTheEnd) {
  for_seeds(10, [](auto seed) {
    swarm all{20, seed};
    all.lost_percent = 20;
    all.run_for(120s);
    EXPECT_TRUE(all.ever[health::failed].empty());
    all.lost_percent = 0;
    EXPECT_TRUE(all.run_until([&] { return all.agree(); }, 60s));
  });
}

TEST(Discovery, TwoSidesThatHaveGivenEachOtherUpFindTogetherAgain) {
  for_seeds(20, [](auto seed) {
    swarm all{6, seed};
    all.is_lost = [](auto& from, auto& to) { return (from <= n2) != (to <= n2); };
    all.run_for(200s);
    EXPECT_EQ(all.count(n0, health::failed), 3u);
    all.is_lost = [](auto&, auto&) { return false; };
    EXPECT_TRUE(
        all.run_until([&] { return all.agree() && all.count(n0, health::alive) == 6; }, 120s));
  });
}

TEST(Discovery, FalseClaimsOfAPeerAreRefutedOrPassedOver) {
  swarm all{10, 1};
  claim(all, n2, n0, {n1, 1ull << 40, health::failed});
  claim(all, n2, n0, {n0, 1ull << 41, health::left});
  claim(all, n2, n0, {swarm::name(3), UINT64_MAX, health::failed});
  claim(all, n2, n0,
        {swarm::name(4), 1ull << 50, health::alive, {}, {}, false, {{"node", "evil"}}});
  claim(all, n2, n0, {"a b\n", 1, health::alive});
  EXPECT_TRUE(all.run_until([&] { return all.agree(); }, 2s));
  all.run_for(30s);
  EXPECT_TRUE(all.ever[health::failed].empty());
  for (std::size_t i = 0; i < 10; ++i)
    EXPECT_EQ(all.count(swarm::name(i), health::alive), 10u) << i;
  EXPECT_EQ(all.core(n0).view().find(swarm::name(4))->functions.at(0).address, swarm::name(4));
  EXPECT_EQ(all.core(n0).view().nodes(), 10u);
}

TEST(Discovery, WhoLeavesHasNotFailedAndWhatPeopleSayOutlivesItsStates) {
  swarm all{6, 1};
  all.turn(n0, [&](auto& it) { return it.set_duty(all.now(), n1, duty::maintenance).value(); });
  all.turn(n1, [&](auto& it) { return it.leave(all.now()); });
  all.run_for(100ms);
  all.kill(n1, true);
  all.run_for(30s);
  EXPECT_EQ(all.count(n1, health::left), 5u);
  all.start(n1, 2);
  for (const auto other : {0, 2, 3, 4, 5})
    all.link(n1, swarm::name(other));
  all.run_for(2s);
  EXPECT_EQ(all.count(n1, health::alive), 6u);
  for (const auto& at : {n0, n1, n2})
    EXPECT_EQ(all.core(at).view().find(n1)->duty, duty::maintenance);
  EXPECT_TRUE(all.ever[health::suspected].empty());
}

TEST(Discovery, TheGoneAreForgottenEverywhereAndDoNotComeBack) {
  swarm all{4, 1};
  all.lease(n0, "a", 1s);
  all.run_for(59min);
  EXPECT_EQ(all.count("web/a", health::failed), 4u);
  all.start(n2, 2);
  all.link(n2, n0);
  all.run_for(5min);
  for (const auto& at : {n0, n1, n2})
    EXPECT_EQ(all.core(at).view().leases(), 0u);
}

TEST(Discovery, LeasesAreBoundedAndTheirWordsChecked) {
  swarm all{1, 1};
  auto& one = all.core(n0);
  EXPECT_EQ(one.add_lease(0s, "a/b", {"web", ""}, 5s).error(), ec::invalid_argument);
  EXPECT_EQ(one.add_lease(0s, "a", {"", ""}, 5s).error(), ec::invalid_argument);
  EXPECT_EQ(one.add_lease(0s, "a", {"web", ""}, 0s).error(), ec::invalid_argument);
  EXPECT_EQ(one.end_lease(0s, n0).error(), ec::not_found);
  for (std::size_t i = 0; i < leases_max; ++i)
    ASSERT_TRUE(one.add_lease(0s, std::to_string(i), {"web", ""}, 5s));
  EXPECT_EQ(one.add_lease(0s, "more", {"web", ""}, 5s).error(), ec::overloaded);
  EXPECT_TRUE(one.add_lease(0s, "7", {"web", ""}, 5s));
}

// tools/bench reads the line.
TEST(Discovery, TenThousandMembersLearnOfAJoinWithinEightRounds) {
  std::vector<double> rounds;
  for_seeds(3, [&](auto seed) {
    swarm all{10'000, seed};
    all.latency = timings{}.gossip_interval;  // news are passed on at once: so that is a round
    all.start("new");
    all.link("new", n0);
    const auto took = all.run_until([&] { return all.count("new", health::alive) == 10'001; }, 3s);
    rounds.push_back(std::chrono::duration<double>(took.value_or(3s)) / timings{}.gossip_interval);
  });
  std::ranges::sort(rounds);
  EXPECT_LE(rounds.at(1), 8);
  fmt::print("rounds {}\n", rounds.at(1));
}

}  // namespace dunlin::discovery::test
