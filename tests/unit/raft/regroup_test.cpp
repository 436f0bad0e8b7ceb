// Other voters by joint consensus (Q27).
#include "tests/unit/raft/bench_of_cores.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace dunlin::raft {
namespace {

/// a, b and c have begun the group, and a leads it; d and e know of it, and are nobody yet.
class RaftRegroup : public ::testing::Test {
protected:
  using names = std::vector<node_id>;

  static void begin(options& config) {
    config.voters = {"a", "b", "c"};
    config.life = static_cast<life_t>(config.self.front()) - 'a' + 1;
    config.founding = config.self < "d";
    config.codec = text_codec();
  }

  void SetUp() override { bench.elect("a"); }
  void TearDown() override { EXPECT_EQ(bench.watch.violations(), std::vector<std::string>{}); }

  void order(std::uint64_t number, const names& voters) {
    for (const auto* name : {"a", "b", "c", "d", "e"})
      bench.core(name).regroup(number, voters);
  }

  bool commits(const node_id& leader) {
    if (!bench.core(leader).propose(text("w"))) return false;
    bench.settle();
    return bench.core(leader).commit() == bench.core(leader).last_index();
  }

  bench_of_cores bench{{"a", "b", "c", "d", "e"}, begin};
};

TEST_F(RaftRegroup, Q27TheNewVotersDecideWithoutTheOld) {
  order(1, {"a", "d", "e"});
  bench.tick_all(60);
  EXPECT_EQ(bench.core("a").voters(), (names{"a", "d", "e"}));
  bench.cut("b");
  bench.cut("c");
  EXPECT_TRUE(commits("a"));
}

TEST_F(RaftRegroup, AReadThatOnlyTheNewVotersConfirmedIsAnsweredWhenTheOldAreOut) {
  auto& leader = bench.core("a");
  order(1, {"a", "d", "e"});
  for (auto ticks = 0; ticks < 60 && !leader.in_force().is_joint(); ++ticks)
    bench.tick_all();
  ASSERT_TRUE(leader.in_force().is_joint());
  bench.cut("b");
  bench.cut("c");
  ASSERT_TRUE(leader.read());
  bench.settle();
  ASSERT_EQ(bench.at("a").reads.size(), 0U);
  bench.tick_all(5);
  ASSERT_EQ(leader.voters(), (names{"a", "d", "e"}));
  EXPECT_EQ(bench.at("a").reads.size(), 1U);
}

TEST_F(RaftRegroup, ALearnerIsInNoMajority) {
  bench.cut("b");
  bench.cut("c");
  order(1, {"a", "d", "e"});
  bench.tick_all(5);
  EXPECT_FALSE(commits("a"));
}

TEST_F(RaftRegroup, WhoDoesNotKeepUpIsNotTakenAndALaterOrderCallsItOff) {
  bench.cut("d");
  order(1, {"a", "b", "d"});
  bench.tick_all(60);
  EXPECT_EQ(bench.core("a").voters(), (names{"a", "b", "c"}));
  order(2, {"a", "b", "c"});
  bench.heal("d");
  order(1, {"a", "b", "d"});
  bench.tick_all(60);
  EXPECT_EQ(bench.core("a").voters(), (names{"a", "b", "c"}));
  EXPECT_TRUE(commits("a"));
}

TEST_F(RaftRegroup, WhoIsOrderedInReadsTheLogUntilTheOrderIsForgotten) {
  bench.cut("d");
  order(1, {"a", "b", "d"});
  bench.tick_all(20);
  EXPECT_EQ(std::ranges::count(bench.core("a").readers(), "d"), 1);
  bench.core("a").forget_order();
  EXPECT_EQ(bench.core("a").readers(), (names{"a", "b", "c"}));
  bench.tick_all(1);
  bench.heal("d");
  bench.tick_all(60);
  EXPECT_EQ(bench.core("d").last_index(), 0U);
  order(1, {"a", "b", "d"});
  bench.tick_all(60);
  EXPECT_EQ(bench.core("a").voters(), (names{"a", "b", "d"}));
}

TEST_F(RaftRegroup, ALeaderThatGoesHandsOverToOneThatStays) {
  order(1, {"b", "d", "e"});
  bench.tick_all(100);
  EXPECT_FALSE(bench.core("a").leads());
  bench.cut("a");
  bench.cut("c");
  EXPECT_TRUE(commits("b") || commits("d") || commits("e"));
  EXPECT_EQ(bench.core("b").voters(), (names{"b", "d", "e"}));
}

}  // namespace
}  // namespace dunlin::raft
