// With which nodes a daemon of a large cluster talks (docs/decisions/0055).
#include "tests/unit/discovery/swarm.hpp"

#include <gmock/gmock.h>

namespace dunlin::discovery::test {

using testing::Contains;

TEST(Neighbours, ASmallClusterHasNone) {
  swarm all{16, 1};
  all.run_for(10s);
  EXPECT_THAT(all.watched_by(swarm::name(0)), testing::IsEmpty());
}

TEST(Neighbours, AreFewAndChooseEachOther) {
  for (const auto& [size, most] : {std::pair{17U, 6U}, {50U, 6U}, {1000U, 10U}}) {
    const swarm all{size, 1};
    for (std::size_t i = 0; i < size; ++i) {
      const auto& own = all.watched_by(swarm::name(i));
      EXPECT_GE(own.size(), 2U);
      EXPECT_LE(own.size(), most);
      for (const auto& other : own)
        EXPECT_THAT(all.watched_by(other), Contains(swarm::name(i)));
    }
  }
}

TEST(Neighbours, AreTheOnlyNodesThatADaemonAtRestTalksTo) {
  swarm all{100, 1};
  std::size_t sent = 0, to_others = 0;
  all.is_lost = [&](const node_id& from, const node_id& to) {
    ++sent;
    if (std::ranges::count(all.watched_by(from), to) == 0) ++to_others;
    return false;
  };
  all.run_for(60s);
  EXPECT_GT(sent, 0U);
  EXPECT_EQ(to_others, 0U);
}

TEST(Neighbours, ChangeOnlyAroundANodeThatJoins) {
  swarm all{200, 1};
  all.run_for(5s);
  std::map<node_id, std::vector<node_id>> before;
  for (std::size_t i = 0; i < 200; ++i)
    before[swarm::name(i)] = all.watched_by(swarm::name(i));
  all.start("new");
  all.link("new", swarm::name(0));
  all.run_for(5s);
  std::vector<node_id> changed;
  for (const auto& [name, own] : before)
    if (all.watched_by(name) != own) changed.push_back(name);
  EXPECT_EQ(changed, all.watched_by("new"));
}

TEST(Neighbours, AreReplacedSoThatANodeIsStillWatchedAfterAllOfThemHaveFailed) {
  swarm all{100, 1};
  all.run_for(5s);
  const auto last = swarm::name(7);
  const auto first = all.watched_by(last);
  for (const auto& name : first)
    all.kill(name, true);
  all.run_for(20s);
  const auto running = 100 - first.size();
  for (const auto& name : first)
    EXPECT_EQ(all.count(name, health::failed), running) << name;
  EXPECT_EQ(all.count(last, health::alive), running);
  all.kill(last, true);
  EXPECT_TRUE(all.run_until([&] { return all.count(last, health::failed) == running - 1; }, 5s));
}

TEST(Neighbours, DoNotDialTheWholeClusterWhenAllAnswersAreLate) {
  swarm all{100, 1};
  all.run_for(5s);
  std::map<node_id, std::set<node_id>> dialed;
  all.is_lost = [&](const node_id& from, const node_id& to) {
    if (std::ranges::count(all.watched_by(from), to) == 0)
      dialed[std::min(from, to)].insert(std::max(from, to));
    return false;
  };
  all.latency = 400ms;
  all.run_for(9s);
  std::size_t links = 0;
  for (const auto& [from, peers] : dialed)
    links += peers.size();
  EXPECT_GT(links, 0U);
  EXPECT_LE(links, 2 * 100U);
  EXPECT_TRUE(all.ever[health::failed].empty());
}

}  // namespace dunlin::discovery::test
