// What a leader does for its group by itself: releases, time, rows that differ.
#include "actors/partition/leader/partition_leader.hpp"
#include "actors/partition/machine/modules.hpp"
#include "actors/partition/machine/partition_machine.hpp"
#include "messages/error.hpp"
#include "tests/support/sources.hpp"
#include "tests/support/virtual_system.hpp"

#include <gmock/gmock.h>
#include <caf/all.hpp>

namespace leader_duties_test {

using namespace dunlin;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

namespace {

constexpr std::int64_t noon = 1'700'000'000'000;
constexpr std::int64_t year = 365ll * 24 * 3'600'000;

/// A replica that says what a test wants it to say.
struct colleague {
  v1::ReplicaStatus says;
  bool answers = true;
  std::int64_t clock_ahead = 0;
};

v1::ReplicaStatus ask(const colleague& of, std::int64_t true_time) {
  auto says = of.says;
  says.set_clock_ms(true_time + of.clock_ahead);
  return says;
}

partition_actor::behavior_type peer(partition_actor::pointer, colleague* is,
                                    const std::int64_t* true_time) {
  return {
      [](const v1::PartitionCommand&) -> caf::result<v1::CommandReply> {
        return make_error(ec::unavailable);
      },
      [](const v1::PartitionQuery&) -> caf::result<v1::QueryReply> {
        return make_error(ec::unavailable);
      },
      [](const v1::RaftMessage&) {},
      [=](const v1::GetReplicaStatus&) -> caf::result<v1::ReplicaStatus> {
        if (!is->answers) return make_error(ec::unavailable);
        return ask(*is, *true_time);
      },
  };
}

partition_replica_actor::behavior_type own_replica(partition_replica_actor::pointer, colleague* is,
                                                   const std::int64_t* true_time,
                                                   std::vector<propose_round>* rounds,
                                                   int* stepped_aside) {
  return {
      [](const v1::PartitionCommand&) -> caf::result<v1::CommandReply> {
        return make_error(ec::unavailable);
      },
      [](const v1::PartitionQuery&) -> caf::result<v1::QueryReply> {
        return make_error(ec::unavailable);
      },
      [](const v1::RaftMessage&) {},
      [=](const v1::GetReplicaStatus&) { return ask(*is, *true_time); },
      [](const log_stored&) {},
      [](const log_refused&) {},
      [](const log_share&) {},
      [rounds](const propose_round& round) { rounds->push_back(round); },
      [](const rows_announced&) {},
      [=](const step_aside&) { ++*stepped_aside; },
      [](const state_checkpointed&) {},
      [](const state_copied&) {},
      [](const state_fetched&) {},
      [](const replica_duty&) {},
      [](const retire&) {},
      [](const rest_call&) {},
      [](const link_lost&) {},
      [](const v1::ForceVoters&) {},
      [](const state_installed&) {},
      [](const state_damaged&) {},
      [](caf::tick_atom) {},
  };
}

struct LeaderDuties : testing::Test {
  support::virtual_system world;
  support::set_clock clock{noon};
  std::int64_t true_time = noon;
  std::map<node_id, colleague> group{{"n1", {}}, {"n2", {}}, {"n3", {}}};
  std::vector<propose_round> rounds;
  int stepped_aside = 0;
  std::shared_ptr<notices> board = std::make_shared<notices>();
  std::vector<caf::actor> actors;
  partition_leader_actor leader;
  std::vector<std::string> heard;

  LeaderDuties() {
    for (auto& [name, one] : group) {
      one.says.set_release(oldest_peer_release);
      one.says.set_agreed_release(oldest_peer_release);
    }
  }
  ~LeaderDuties() override {
    if (leader) caf::anon_send_exit(leader, caf::exit_reason::user_shutdown);
    for (const auto& one : actors)
      caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    world.run();
  }
  template <class Handle>
  Handle keep(Handle made) {
    actors.push_back(caf::actor_cast<caf::actor>(made));
    return made;
  }
  void elect() {
    leader_options options;
    options.partition = 7;
    options.term = 5;
    options.clock = &clock;
    options.self = "n1";
    options.board = board;
    options.replica =
        keep(world.system.spawn(own_replica, &group.at("n1"), &true_time, &rounds, &stepped_aside));
    for (const auto* name : {"n2", "n3"})
      options.peers[name] = keep(world.system.spawn(peer, &group.at(name), &true_time));
    leader = world.system.spawn(partition_leader, std::move(options));
    world.run();
  }
  void ask_for(v1::Command command) {
    v1::PartitionCommand wish;
    *wish.mutable_command() = std::move(command);
    world.system.spawn([=, this](caf::event_based_actor* self) {
      self->request(leader, 600s, wish)
          .then([=, this](const v1::CommandReply&) { heard.emplace_back("done"); },
                [=, this](const caf::error& error) { heard.push_back(render(error)); });
    });
    world.run();
  }
  void ask_for_anything() {
    v1::Command command;
    command.set_trace_id("t");
    ask_for(std::move(command));
  }
  v1::CommandBatch batch(std::size_t of) const {
    v1::CommandBatch parsed;
    EXPECT_TRUE(parsed.ParseFromString(*rounds.at(of).batch));
    return parsed;
  }
  /// Answers the newest round.
  void applied(v1::CommandReply reply = {}) {
    caf::anon_send(leader, round_applied{rounds.back().round, {std::move(reply)}});
    world.run();
  }
  /// The leader then proposes no entries that only tell the time.
  void log_the_time() { group.at("n1").says.set_leader_time_ms(noon); }
  void upgrade_all() {
    log_the_time();
    for (auto& [name, one] : group)
      one.says.set_release(newest_release);
  }
  /// Waits for the next comparison, and has all but `other` get the same.
  v1::StateDigest compare_with(const node_id& other) {
    const auto before = rounds.size();
    for (int seconds = 0; seconds < 60 && rounds.size() == before; ++seconds)
      world.advance(1s, 100ms);
    EXPECT_TRUE(batch(rounds.size() - 1).commands(0).has_compare_states());
    v1::StateDigest got;
    got.set_index(100 + rounds.size());
    got.mutable_end()->set_key("m");
    for (auto& [name, one] : group) {
      got.set_hash(name == other ? 2 : 1);
      one.says.clear_digests();
      *one.says.add_digests() = got;
    }
    v1::CommandReply reply;
    *reply.mutable_digest() = group.at("n1").says.digests(0);
    applied(reply);
    world.advance(3s, 100ms);
    return reply.digest();
  }
  bool has_proposed_a_raise() const {
    for (std::size_t one = 0; one < rounds.size(); ++one)
      if (std::ranges::any_of(batch(one).commands(), &v1::Command::has_raise_release)) return true;
    return false;
  }
  std::vector<std::string> troubles() const { return board->all(notices::weight::trouble); }
};

v1::Command call_of_the_newest_release() {
  static constexpr module_protocol<v1::Item, v1::Item, v1::Item> protocol{1001, newest_release};
  static std::once_flag added;
  std::call_once(added, [] {
    machine::add_module(
        {protocol,
         {},
         +[](machine::module_writer&, const v1::Item&, v1::Item&) { return v1::CommandReply::OK; },
         +[](const machine::module_reader&, const v1::Item&, v1::Item&) {
           return v1::CommandReply::OK;
         }});
  });
  return protocol.command("", "", {});
}

}  // namespace

TEST_F(LeaderDuties, AnOldPartitionIsRaisedByAMajorityBeforeAnyCommand) {
  group.at("n1").says.set_agreed_release(17);
  group.at("n3").answers = false;
  elect();
  ask_for_anything();
  world.advance(2s, 100ms);
  ASSERT_EQ(rounds.size(), 1u);
  EXPECT_EQ(batch(0).commands(0).raise_release().release(), oldest_peer_release);
  EXPECT_THAT(rounds[0].only_for, IsEmpty());
  applied();
  ASSERT_EQ(rounds.size(), 2u);
  EXPECT_EQ(batch(1).commands(0).trace_id(), "t");
  EXPECT_EQ(batch(1).release(), oldest_peer_release);
}

TEST_F(LeaderDuties, ALaterReleaseIsTakenOnceEveryVoterIsHeardToKnowIt) {
  upgrade_all();
  group.at("n3").says.set_release(oldest_peer_release);
  elect();
  world.advance(7s, 500ms);
  EXPECT_FALSE(has_proposed_a_raise());
  ask_for(call_of_the_newest_release());
  ASSERT_EQ(heard.size(), 1u);
  EXPECT_THAT(heard[0], HasSubstr("everywhere, which was not heard of n3"));
  upgrade_all();
  world.advance(7s, 500ms);
  ASSERT_TRUE(has_proposed_a_raise());
  EXPECT_EQ(batch(rounds.size() - 1).release(), newest_release);
}

TEST_F(LeaderDuties, ARaiseNamesWhoWasAskedAndWhileItIsRefusedRowsAreCompared) {
  upgrade_all();
  elect();
  world.advance(1s, 100ms);
  ASSERT_EQ(rounds.size(), 1u);
  EXPECT_THAT(rounds[0].only_for, ElementsAre("n1", "n2", "n3"));
  std::size_t refused = 0;
  for (int seconds = 0; seconds < 60; ++seconds) {
    if (!batch(rounds.size() - 1).commands(0).has_raise_release()) break;
    if (std::exchange(refused, rounds.size()) < rounds.size())
      caf::anon_send(leader, round_refused{rounds.back().round, ec::unavailable});
    world.advance(1s, 100ms);
  }
  EXPECT_TRUE(batch(rounds.size() - 1).commands(0).has_compare_states());
  EXPECT_THAT(rounds.back().only_for, IsEmpty());
}

TEST_F(LeaderDuties, AVoterThatIsAwayMayComeBackWithAnOldRelease) {
  upgrade_all();
  group.at("n3").answers = false;
  elect();
  world.advance(7s, 500ms);
  EXPECT_FALSE(has_proposed_a_raise());
}

TEST_F(LeaderDuties, WhatTheLeaderDoesNotKnowIsNotWrittenIntoTheLog) {
  elect();
  v1::Command strange;
  ASSERT_TRUE(strange.mutable_put_object()->MergeFromString(std::string("\xc2\x3e\x02hi", 5)));
  ask_for(strange);
  ASSERT_EQ(heard.size(), 1u);
  EXPECT_THAT(heard[0], HasSubstr("does not know all of PutObject"));
  EXPECT_THAT(rounds, IsEmpty());
}

TEST_F(LeaderDuties, TheLogSaysWhatMostClocksShowAndPeopleHearWhoseClockIsWrong) {
  clock.ms += year;
  group.at("n1").says.set_leader_time_ms(noon - 3'600'000);
  elect();
  ask_for_anything();
  ASSERT_EQ(rounds.size(), 1u);
  EXPECT_NEAR(static_cast<double>(batch(0).leader_time_ms()), static_cast<double>(noon), 1000.0);
  world.advance(2s, 100ms);
  EXPECT_THAT(board->all(notices::weight::warning),
              ElementsAre(HasSubstr("the clock of n1 is 365 days ahead")));
  clock.ms = noon;
  world.advance(2s, 100ms);
  EXPECT_THAT(board->all(notices::weight::warning), IsEmpty());
}

TEST_F(LeaderDuties, AClusterThatWasOffForMonthsHasTheTimeOfItsDayAtOnce) {
  group.at("n1").says.set_leader_time_ms(noon - year / 3);
  elect();
  ask_for_anything();
  ASSERT_EQ(rounds.size(), 1u);
  EXPECT_EQ(batch(0).leader_time_ms(), noon);
}

TEST_F(LeaderDuties, OfTwoClocksNoneIsBelievedBeforeTheLogIsApplied) {
  clock.ms -= year;
  group.at("n3").answers = false;
  elect();
  ask_for_anything();
  world.advance(3s, 100ms);
  ASSERT_THAT(rounds, IsEmpty()) << "what it stamps a year early would expire at once";
  group.at("n1").says.set_leader_time_ms(noon - 60'000);
  world.advance(1s, 100ms);
  ASSERT_EQ(rounds.size(), 1u);
  EXPECT_NEAR(static_cast<double>(batch(0).leader_time_ms()), static_cast<double>(noon), 5000.0);
}

TEST_F(LeaderDuties, ANewPartitionWaitsForAThirdClockWhereTwoDifferAndSaysSo) {
  clock.ms += year;
  group.at("n3").answers = false;
  elect();
  world.advance(90s, 500ms);
  ASSERT_THAT(rounds, IsEmpty()) << "nor does a round of the leader's own carry a guess";
  EXPECT_THAT(troubles(), ElementsAre(HasSubstr("partition 7 takes no writes")));
  group.at("n3").answers = true;
  world.advance(2s, 100ms);
  ask_for_anything();
  ASSERT_FALSE(rounds.empty());
  EXPECT_NEAR(static_cast<double>(batch(0).leader_time_ms()), static_cast<double>(noon), 5000.0);
  EXPECT_THAT(troubles(), IsEmpty());
}

TEST_F(LeaderDuties, AClockThatDiffersFromTheLogIsNotBelievedBecauseNobodyAnswers) {
  clock.ms += year;
  group.at("n1").says.set_leader_time_ms(noon);
  group.at("n2").answers = group.at("n3").answers = false;
  elect();
  ask_for_anything();
  ASSERT_THAT(rounds, IsEmpty()) << "a year would end locks";
  group.at("n2").answers = true;
  world.advance(1s, 100ms);
  ASSERT_EQ(rounds.size(), 1u);
  EXPECT_NEAR(static_cast<double>(batch(0).leader_time_ms()), static_cast<double>(noon), 5000.0);
}

TEST_F(LeaderDuties, AReplicaThatHoldsOtherRowsThanMostTakesTheLeaders) {
  log_the_time();
  elect();
  compare_with("n2");
  EXPECT_THAT(troubles(), ElementsAre(HasSubstr("n2 held rows that differed from the majority")));
  ASSERT_TRUE(batch(rounds.size() - 1).commands(0).compare_states().with_rows());
  const auto before = rounds.size();
  ask_for_anything();
  EXPECT_EQ(rounds.size(), before) << "nothing may come between";
  v1::CommandReply reply;
  reply.mutable_digest()->set_index(500);
  reply.mutable_digest()->add_rows()->set_key("k");
  applied(reply);
  const auto restoring = batch(rounds.size() - 1).commands(0).restore_rows().range();
  EXPECT_EQ(restoring.index(), 500u);
  EXPECT_EQ(restoring.rows(0).key(), "k");
  applied();
  EXPECT_EQ(batch(rounds.size() - 1).commands(0).trace_id(), "t") << "now it has its turn";
  applied();
  compare_with("nobody");
  EXPECT_THAT(troubles(), IsEmpty());
}

TEST_F(LeaderDuties, ALeaderThatHoldsOtherRowsThanMostLeavesTheLeadership) {
  log_the_time();
  elect();
  compare_with("n1");
  EXPECT_EQ(stepped_aside, 1);
  EXPECT_THAT(troubles(), ElementsAre(HasSubstr("n1")));
}

TEST_F(LeaderDuties, ReplicasOfOtherReleasesAreNotCompared) {
  log_the_time();
  group.at("n2").says.set_release(newest_release);
  elect();
  compare_with("n2");
  world.advance(25s, 500ms);
  EXPECT_THAT(troubles(), IsEmpty());
}

}  // namespace leader_duties_test
