// A replica that needs what the others' logs have forgotten (Q1, decision 9).
#include "actors/partition/raft/raft_codec.hpp"
#include "tests/unit/partition/replica_world.hpp"

#include <gmock/gmock.h>

using namespace dunlin;
using namespace dunlin::testing_partition;
using namespace std::chrono_literals;

namespace {

struct ReplicaSnapshot : testing::Test {
  explicit ReplicaSnapshot(std::chrono::milliseconds install_takes = 0ms,
                           announcing_options announcing = {})
      : world{{.checkpoint_bytes = 4'000,
               .laggard_bytes_max = 10'000,
               .announcing = std::move(announcing),
               .install_takes = install_takes}} {}
  ~ReplicaSnapshot() override { EXPECT_THAT(world.watch.violations(), testing::IsEmpty()); }

  void put(const std::string& key) {
    const auto done = world.wait(world.command(world.leader(), put_object(key, key)));
    ASSERT_TRUE(done->reply) << key;
  }
  /// n-th of those that do not lead is away while much is written.
  node_id leave_one_behind() {
    const auto leader = world.leader();
    const auto away = leader == "n1" ? "n2" : "n1";
    put("k0");
    world.cut.insert(away);
    for (auto i = 1; i < 300; ++i)
      put("k" + std::to_string(i));
    world.advance(1s);
    return away;
  }
  bool catches_up(const node_id& away, std::chrono::milliseconds limit) {
    for (auto waited = 0ms; waited < limit; waited += 100ms) {
      world.advance(100ms);
      const auto leader = world.leader();
      if (leader.empty() || world.status(away).applied() == 0) continue;
      if (world.status(away).applied() == world.status(leader).applied()) return true;
    }
    return false;
  }
  bool is_away(const node_id& away) {
    return world.status(away).applied() < world.status(world.leader()).applied();
  }

  replica_world world;
};

TEST_F(ReplicaSnapshot, TheLogStaysSmallWhileAVoterIsAway) {
  leave_one_behind();
  EXPECT_LT(world.at(world.leader()).log->live_bytes(), 30'000u);
}

TEST_F(ReplicaSnapshot, BringsBackOneThatWasAwayForLong) {
  const auto away = leave_one_behind();
  world.cut.clear();
  ASSERT_TRUE(catches_up(away, 20s));
  put("late");
  ASSERT_TRUE(catches_up(away, 5s));
  // All of it is there when the one that was away is all there is to ask.
  world.crash(away);
  world.start(away);
  ASSERT_TRUE(catches_up(away, 10s));
  for (const auto& name : {"n1", "n2", "n3"})
    if (name != away) world.cut.insert(name);
  world.cut.erase("n3");
  const auto last = world.leader(20s);
  ASSERT_NE(last, "");
  const auto found = world.wait(world.get(last, "k150"));
  ASSERT_TRUE(found->answer);
  EXPECT_EQ(found->answer->object().etag(), "k150");
}

TEST_F(ReplicaSnapshot, IsTakenByOneWhoseLogEndsWithVotersThatNeverCame) {
  put("k0");
  const auto leader = world.leader();
  const node_id away = leader == "n1" ? "n2" : "n1";
  world.advance(1s);
  const auto before = world.status(away);
  // The last that the leader sends, and to this one alone.
  raft::message joint;
  joint.kind = raft::message_kind::append;
  joint.from = leader;
  joint.to = away;
  joint.term = joint.log_term = before.term();
  joint.log_index = before.last_index();
  const raft::configuration voters{
      {{"n1", 0}, {"n2", 0}, {"n4", 0}}, {{"n1", 0}, {"n2", 0}, {"n3", 0}}, 1};
  joint.entries.push_back({joint.term, joint.log_index + 1, raft::entry_kind::configuration,
                           raft::stored_configurations().encode(voters)});
  world.crash(leader);
  world.cut.insert(away);
  caf::anon_send(world.at(away).replica, raft::encode(joint, before.partition()));
  world.advance(100ms);
  ASSERT_THAT(world.status(away).members(), testing::Contains("n4"));
  world.start(leader);
  for (auto i = 1; i < 300; ++i)
    put("k" + std::to_string(i));
  world.cut.clear();
  EXPECT_TRUE(catches_up(away, 20s));
  EXPECT_THAT(world.status(away).members(), testing::ElementsAre("n1", "n2", "n3"));
}

TEST_F(ReplicaSnapshot, SaysThatItCatchesUpWhileItDoes) {
  const auto away = leave_one_behind();
  world.pass_piece = [](const buffer&) { return buffer{}; };
  world.cut.clear();
  world.advance(1500ms);
  EXPECT_EQ(world.status(away).role(), "catching up");
  EXPECT_EQ(world.wait(world.command(away, put_object("k")))->error, ec::not_leader);
  world.pass_piece = [](buffer piece) { return piece; };
  EXPECT_TRUE(catches_up(away, 60s));
}

TEST_F(ReplicaSnapshot, AFollowerThatLacksEntriesForSecondsCatchesUpToo) {
  const auto slow = world.leader() == "n1" ? "n2" : "n1";
  put("k0");
  world.advance(20s);
  world.drop = [slow](const v1::RaftMessage& m) { return m.to() == slow && m.entries_size() > 0; };
  put("k1");
  world.advance(3s);
  EXPECT_EQ(world.status(slow).role(), "follower");
  world.advance(3s);
  EXPECT_EQ(world.status(slow).role(), "catching up");
  world.drop = [](const v1::RaftMessage&) { return false; };
  world.advance(1s);
  EXPECT_EQ(world.status(slow).role(), "follower");
}

TEST_F(ReplicaSnapshot, IsRefusedWhenABitOfItIsNotWhatWasSent) {
  const auto away = leave_one_behind();
  auto flips = 3;
  world.pass_piece = [&flips](const buffer& piece) {
    auto changed = *piece;
    if (flips > 0) changed[changed.size() / 2] ^= 1;
    return std::make_shared<const std::string>(changed);
  };
  world.cut.clear();
  world.advance(4s);
  EXPECT_TRUE(is_away(away));
  flips = 0;
  EXPECT_TRUE(catches_up(away, 60s));
}

TEST_F(ReplicaSnapshot, APowerCutAtAnyDiskCallLeavesAReplicaThatStarts) {
  const auto away = leave_one_behind();
  for (std::uint64_t call = 1; call < 300; call += 3) {
    SCOPED_TRACE("disk call " + std::to_string(call));
    world.crash(away);
    world.cut.insert(away);
    for (auto i = 0; i < 60; ++i)
      put(std::string(300, 'x') + std::to_string(call));
    world.cut.clear();
    world.start(away);
    world.advance(300ms);
    world.at(away).disk->crash_after(call);
    world.advance(4s);
    world.crash(away);
    world.start(away);
    ASSERT_TRUE(catches_up(away, 30s));
    ASSERT_THAT(world.watch.violations(), testing::IsEmpty());
  }
}

/// Meanwhile the replica has no state at all, and the world goes on.
struct SlowInstall : ReplicaSnapshot {
  SlowInstall() : ReplicaSnapshot{20s, {.queues = {"q1"}, .find = out_of_reach}} {}
  static message_queue_actor out_of_reach(const node_id&) { return {}; }

  bool begins_to_install(const node_id& away) {
    world.cut.clear();
    world.advance(5s);
    return world.at(away).store.expired() && world.status(away).role() == "catching up";
  }
};

TEST_F(SlowInstall, OutlastsManyHeartbeats) {
  const auto away = leave_one_behind();
  ASSERT_TRUE(begins_to_install(away));
  put("meanwhile");
  EXPECT_TRUE(catches_up(away, 30s));
}

TEST_F(SlowInstall, OneSnapshotSufficesWhileClientsKeepWriting) {
  for (auto i = 0; i < 300; ++i)
    put(std::string(300, 'x') + std::to_string(i));
  const auto away = leave_one_behind();
  ASSERT_TRUE(begins_to_install(away));
  // The entries that follow the snapshot take long to arrive too.
  world.drop = [&](const v1::RaftMessage& m) { return m.to() == away && m.entries_size() > 0; };
  for (auto i = 0; i < 200; ++i) {
    put(std::string(100, 'y'));
    world.advance(100ms);
  }
  world.drop = [](const v1::RaftMessage&) { return false; };
  ASSERT_TRUE(catches_up(away, 3s));

  // The usual limit holds again for a follower that merely lags.
  world.advance(200ms);
  world.drop = [away](const v1::RaftMessage& m) { return m.to() == away && m.entries_size() > 0; };
  for (auto i = 0; i < 200; ++i)
    put(std::string(100, 'y'));
  world.advance(3s);
  EXPECT_EQ(world.status(away).role(), "catching up");
}

TEST_F(SlowInstall, TheLogThatWaitsForASnapshotDoesNotOutgrowTheState) {
  ASSERT_TRUE(begins_to_install(leave_one_behind()));
  const auto& leader = world.at(world.leader());
  for (auto i = 0; i < 400; ++i) {
    put(std::string(500, 'y'));
    leader.store.lock()->commit();  // The size leaves out the rows that are only in memory.
    ASSERT_LT(leader.log->live_bytes(), leader.store.lock()->used_bytes() + 30'000U);
  }
}

/// Each turn of 100 ms offers four writes. Returns how many the leader has refused.
int write_for(replica_world& world, std::chrono::seconds span) {
  auto refused = 0;
  for (auto left = span / 100ms; left > 0; --left) {
    for (auto i = 0; i < 4; ++i) {
      const auto done =
          world.wait(world.command(world.leader(), put_object(std::string(200, 'y'))));
      refused += done->error == ec::unavailable ? 1 : 0;
    }
    world.advance(100ms);
  }
  return refused;
}

TEST_F(SlowInstall, WritesThatOutrunASnapshotAreSlowedUntilOneSucceeds) {
  const auto away = leave_one_behind();
  ASSERT_TRUE(begins_to_install(away));
  EXPECT_EQ(write_for(world, 10s), 0) << "no snapshot has been outrun yet";
  const auto refused = write_for(world, 70s);
  EXPECT_GT(refused, 0);
  EXPECT_LT(refused, 70 * 40);
  EXPECT_EQ(write_for(world, 5s), 0);
  EXPECT_EQ(world.status(away).role(), "follower");
  EXPECT_TRUE(catches_up(away, 1s));
}

TEST_F(SlowInstall, AFollowerThatCannotTakeASnapshotDoesNotSlowWrites) {
  const auto away = leave_one_behind();
  ASSERT_TRUE(begins_to_install(away));
  world.pass_piece = [](const buffer&) { return nullptr; };
  write_for(world, 25s);
  EXPECT_EQ(write_for(world, 20s), 0);
  EXPECT_TRUE(is_away(away));
}

TEST_F(SlowInstall, AFollowerThatLeavesAgainDoesNotSlowWrites) {
  const auto away = leave_one_behind();
  ASSERT_TRUE(begins_to_install(away));
  ASSERT_GT(write_for(world, 20s), 0);
  const auto& board = *world.at(world.leader()).board;
  EXPECT_THAT(board.all(notices::weight::warning),
              testing::ElementsAre(testing::HasSubstr("slows its writes")));
  world.cut.insert(away);
  write_for(world, 5s);
  EXPECT_EQ(write_for(world, 5s), 0);
  EXPECT_THAT(board.all(notices::weight::warning), testing::IsEmpty());
}

TEST_F(SlowInstall, WhoIsElectedMeanwhileServesWhenItHasTheState) {
  const auto first = world.leader();
  const node_id third = first == "n3" ? "n2" : "n3";
  std::vector<v1::RaftMessage> appends;
  world.drop = [&](const v1::RaftMessage& m) {
    if (m.to() == third && m.entries_size() > 0) appends.push_back(m);
    return m.from() == third && m.kind() == v1::RaftMessage::PRE_VOTE;
  };
  const auto away = leave_one_behind();
  ASSERT_TRUE(begins_to_install(away));
  world.crash(first);
  for (auto late : appends) {  // the entries come after all
    late.set_to(away);
    caf::anon_send(world.at(away).replica, late);
  }
  world.advance(8s);
  EXPECT_EQ(world.status(third).leader(), away);
  EXPECT_EQ(world.status(away).role(), "catching up");
  EXPECT_EQ(world.leader(20s), away);
  put("afterwards");
  EXPECT_TRUE(world.wait(world.get(away, "k150"))->answer);
  world.drop = [](const v1::RaftMessage&) { return false; };
}

}  // namespace
