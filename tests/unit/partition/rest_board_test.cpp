// The heartbeats, timers and promises that a node keeps for its resting replicas
// (docs/decisions/0054).
#include "actors/partition/rest/rest_board.hpp"

#include <gmock/gmock.h>

namespace dunlin::rest {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

/// The partitions 1 and 2 rest in term 3 under "a". The test plays the network to "b" and "c".
class RestBoard : public testing::Test {
protected:
  RestBoard() {
    for (const partition_id id : {1U, 2U}) {
      enter(a, "a", id, "");
      enter(b, "b", id, "a");
      enter(c, "c", id, "a");
    }
  }

  void enter(rest_board& board, const node_id& name, partition_id id, const node_id& leader) {
    sleeper one{.term = 3, .leader = leader, .tick = 100 + id, .turns = turns};
    if (leader.empty()) one.followers = {"b", "c"};
    one.call = [this, who = name + std::to_string(id)](reason why) {
      (why == reason::wake ? woken : idle).push_back(who);
    };
    board.enter(id, std::move(one));
  }

  void tick(int count = 1) {
    for (; count > 0; --count) {
      now += 100ms;
      b.tick();
      c.tick();
      for (const auto& [to, beat] : a.tick())
        if (!cut.contains(to)) a.on_reply(to, (to == "b" ? b : c).on_heartbeat("a", beat));
    }
  }

  raft::lease_time now = 1s;
  board_options options{10, 800ms, [this] { return now; }};
  rest_board a{options}, b{options}, c{options};
  std::shared_ptr<std::atomic<std::uint32_t>> turns =
      std::make_shared<std::atomic<std::uint32_t>>(0);
  std::set<node_id> cut;
  std::vector<std::string> woken, idle;
};

TEST_F(RestBoard, ConfirmsOnlyByAHeartbeatThatLeftAfterTheQuestion) {
  tick();
  now += 100ms;
  const auto late = b.on_heartbeat("a", a.tick().at("b"));
  const auto asked = a.now();
  a.on_reply("b", late);
  EXPECT_THAT(a.confirmed_after(asked).ticks, IsEmpty());
  EXPECT_FALSE(a.confirmed_after(asked).is_complete);
  cut = {"c"};
  b.leave(2);
  tick();
  EXPECT_THAT(a.confirmed_after(asked).ticks, ElementsAre(std::pair{1U, 101U}));
  EXPECT_TRUE(a.confirmed_after(asked).is_complete);
}

TEST_F(RestBoard, SendsOneHeartbeatToEachPeerForAllPartitions) {
  const auto beats = a.tick();
  ASSERT_THAT(beats, SizeIs(2));
  EXPECT_THAT(beats.at("b").partitions, ElementsAre(std::pair{1U, 3U}, std::pair{2U, 3U}));
  EXPECT_THAT(b.tick(), IsEmpty());
}

TEST_F(RestBoard, WakesNobodyWhileAllAnswerAndReportsEachReplicaIdleOnce) {
  tick(99);
  EXPECT_THAT(idle, IsEmpty());
  tick(1000);
  EXPECT_THAT(woken, IsEmpty());
  EXPECT_THAT(idle, SizeIs(6));
}

TEST_F(RestBoard, HoldsALeaseForHalfOfWhatAMajorityHasPromised) {
  EXPECT_THAT(a.leased(), IsEmpty());
  cut = {"c"};
  tick();
  EXPECT_EQ(b.account(1).promised_until, now + 800ms);
  now += 399ms;
  EXPECT_THAT(a.leased(), ElementsAre(std::pair{1U, 101U}, std::pair{2U, 102U}));
  now += 1ms;
  EXPECT_THAT(a.leased(), IsEmpty());
}

TEST_F(RestBoard, WakesTheFollowersOfASilentLeaderWithinTheElectionTimeout) {
  tick();
  cut = {"b"};
  tick(8);
  EXPECT_THAT(woken, IsEmpty());
  tick();
  EXPECT_THAT(woken, ElementsAre("b1", "b2"));
  EXPECT_EQ(b.leave(1).silent_ticks, 9);
}

TEST_F(RestBoard, WakesALeaderWhoseFollowerIsSilent) {
  tick();
  cut = {"c"};
  tick(10);
  EXPECT_THAT(woken, testing::IsSupersetOf({"a1", "a2"}));
  EXPECT_THAT(a.leave(1).unheard, ElementsAre("c"));
}

TEST_F(RestBoard, PromisesNothingForAReplicaThatHasWoken) {
  b.leave(1);
  cut = {"c"};
  tick();
  EXPECT_THAT(woken, ElementsAre("a1"));
  EXPECT_THAT(a.leased(), ElementsAre(std::pair{2U, 102U}));
}

TEST_F(RestBoard, RefusesAnotherLeaderAndAnotherTerm) {
  EXPECT_THAT(b.on_heartbeat("c", {now, {{1, 3}}}).refused, ElementsAre(1));
  EXPECT_THAT(b.on_heartbeat("a", {now, {{1, 2}, {2, 3}}}).refused, ElementsAre(1));
  EXPECT_EQ(b.account(1).promised_until, raft::lease_time{});
}

TEST_F(RestBoard, AFollowerIsFreeToVoteIfItsLeaderUsesNoLeases) {
  const auto reply = b.on_heartbeat("a", {now, {{1, 3}}, true});
  EXPECT_THAT(reply.refused, IsEmpty());
  EXPECT_EQ(b.account(1).promised_until, raft::lease_time{});
  b.on_heartbeat("a", {now, {{1, 3}}});
  EXPECT_GT(b.account(1).promised_until, now);
}

TEST_F(RestBoard, TakesNoPromiseFromAHeartbeatThatDidNotNameThePartition) {
  a.leave(1);
  now += 100ms;
  const auto reply = b.on_heartbeat("a", a.tick().at("b"));
  enter(a, "a", 1, "");
  a.on_reply("b", reply);
  EXPECT_THAT(a.leased(), ElementsAre(std::pair{2U, 102U}));
}

TEST_F(RestBoard, SendsNoHeartbeatsForALeaderThatIsStuckInATurn) {
  ++*turns;
  tick(11);
  EXPECT_THAT(woken, testing::IsSupersetOf({"b1", "c1"}));
  EXPECT_THAT(a.leased(), IsEmpty());
}

TEST_F(RestBoard, StretchesTheDutiesOfIdleLeadersOnlyIfTheyAreMany) {
  tick(100);
  EXPECT_EQ(a.stretch(1), 1);
  for (partition_id id = 3; id <= 160; ++id)
    enter(a, "a", id, "");
  EXPECT_EQ(a.stretch(1), 10);
  EXPECT_EQ(a.stretch(3), 1);
}

}  // namespace
}  // namespace dunlin::rest
