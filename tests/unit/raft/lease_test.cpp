// When a leader may read without asking, and what keeps others from being elected meanwhile.
#include "tests/unit/raft/bench_of_cores.hpp"

#include <gmock/gmock.h>

namespace dunlin::raft {
namespace {

using namespace std::chrono_literals;
using testing::IsEmpty;
using testing::SizeIs;

/// "a" leads and has just been promised 800 ms by all. Time stands still unless a test moves it.
struct RaftLease : testing::Test {
  RaftLease() {
    bench.elect("a");
    bench.core("a").let_lease(true);
    bench.tick("a");
    bench.passed.clear();
  }
  ~RaftLease() override { EXPECT_THAT(bench.watch.violations(), IsEmpty()); }

  bool leased() { return bench.core("a").has_lease(); }
  bool votes_for_c(const node_id& asked) {
    bench.passed.clear();
    bench.core(asked).step(
        letter(message_kind::vote, "c", asked, bench.core(asked).term() + 1).log(1, 1));
    bench.settle();
    return std::ranges::any_of(bench.passed, [](const message& m) {
      return m.kind == message_kind::vote_reply && !m.reject;
    });
  }

  lease_time now = 1s;
  bench_of_cores bench{{"a", "b", "c"}, [this](options& config) {
                         config.clock = [this] { return now; };
                         config.promise = 800ms;
                       }};
};

TEST_F(RaftLease, SparesAReadAllMessages) {
  const auto id = bench.core("a").read().value();
  bench.settle();
  ASSERT_THAT(bench.at("a").reads, SizeIs(1));
  EXPECT_EQ(bench.at("a").reads[0].id, id);
  EXPECT_EQ(bench.at("a").reads[0].index, bench.core("a").commit());
  EXPECT_THAT(bench.passed, IsEmpty());
}

TEST_F(RaftLease, FollowersThatSuspectTheLeaderKeepTheirPromises) {
  bench.cut("a");
  now += 799ms;
  for (const auto* name : {"b", "c"})
    bench.core(name).suspect_leader();
  bench.tick("b");
  EXPECT_THAT(bench.passed, IsEmpty());
  now += 1ms;
  bench.tick("b");
  EXPECT_TRUE(bench.core("b").leads());
}

TEST_F(RaftLease, EndsAfterHalfOfWhatWasPromised) {
  now += 399ms;
  EXPECT_TRUE(leased());
  now += 1ms;
  EXPECT_FALSE(leased());
}

TEST_F(RaftLease, IsRenewedByTheRoundOfAReadThatFoundNone) {
  now += 1s;
  (void)bench.core("a").read();
  bench.settle();
  EXPECT_THAT(bench.at("a").reads, SizeIs(1));
  EXPECT_THAT(bench.passed, SizeIs(4));
  EXPECT_TRUE(leased());
}

TEST_F(RaftLease, CountsFromWhenTheHeartbeatLeft) {
  bench.drop = [this](const message& m) {
    if (m.kind == message_kind::append_reply) now += 200ms;
    return false;
  };
  bench.tick("a");
  EXPECT_FALSE(leased());
}

TEST_F(RaftLease, NeedsAMajority) {
  now += 1s;
  bench.cut("b");
  bench.tick("a");
  EXPECT_TRUE(leased());
  now += 1s;
  bench.cut("c");
  bench.tick("a");
  EXPECT_FALSE(leased());
}

TEST_F(RaftLease, IsNotGivenByAnAnswerWithoutAPromise) {
  now += 1s;
  bench.core("a").step(letter(message_kind::append_reply, "b", "a", 1).log(1, 1));
  EXPECT_FALSE(leased());
}

TEST_F(RaftLease, TakesNoPromiseFromTheFutureNorOneWithoutEnd) {
  now += 1s;
  message lie = letter(message_kind::append_reply, "b", "a", 1).log(1, 1);
  lie.lease_from = now + 1ms;
  lie.promise = lease_time::max();
  bench.core("a").step(lie);
  EXPECT_FALSE(leased());
  lie.lease_from = now - 400ms;
  bench.core("a").step(lie);
  EXPECT_FALSE(leased());
}

TEST_F(RaftLease, KeepsFollowersFromCampaigningHoweverFastTheyTick) {
  bench.cut("a");
  bench.tick("b", 50);
  bench.tick("c", 50);
  EXPECT_THAT(bench.passed, IsEmpty());
  now += 800ms;
  bench.elect("b");
  EXPECT_TRUE(bench.core("b").leads());
}

TEST_F(RaftLease, BindsAFollowerThatHasForgottenItsLeader) {
  bench.cut("a");
  bench.cut("c");
  message news = letter(message_kind::pre_vote_reply, "c", "b", 2);
  news.reject = true;
  bench.core("b").step(news);
  EXPECT_FALSE(votes_for_c("b"));
  now += 800ms;
  EXPECT_TRUE(votes_for_c("b"));
}

TEST_F(RaftLease, BindsAFollowerThatHasStartedAgain) {
  bench.cut("a");
  bench.cut("c");
  bench.at("b").crash();
  bench.at("b").config.promise = 10ms;  // its file was edited meanwhile
  bench.at("b").restart();
  now += 799ms;
  EXPECT_FALSE(votes_for_c("b"));
  now += 1ms;
  EXPECT_TRUE(votes_for_c("b"));
}

TEST_F(RaftLease, DoesNotDelayAHandOver) {
  ASSERT_TRUE(bench.core("a").transfer("b"));
  bench.settle();
  EXPECT_TRUE(bench.core("b").leads());
}

TEST_F(RaftLease, IsOverForTheTermOnceAnotherWasToldToCampaign) {
  bench.drop = [](const message& m) { return m.kind == message_kind::timeout_now; };
  ASSERT_TRUE(bench.core("a").transfer("b"));
  bench.tick("a", 15);
  ASSERT_THAT(bench.core("a").transfer_target(), IsEmpty());
  EXPECT_FALSE(leased());
  (void)bench.core("a").read();
  bench.settle();
  EXPECT_THAT(bench.at("a").reads, SizeIs(1));
}

TEST_F(RaftLease, IsLentOnlyForWhatIsLeftOfIt) {
  now += 150ms;
  const auto lent = bench.core("a").lend();
  EXPECT_EQ(lent.valid, 250ms);
  EXPECT_EQ(lent.wait, 500ms);
  now += 250ms;
  EXPECT_EQ(bench.core("a").lend().valid, 0ms);
}

TEST_F(RaftLease, BindsALeaderThatHasLentItAndSteppedDown) {
  bench.core("a").lend();
  bench.cut("b");
  bench.cut("c");
  message news = letter(message_kind::pre_vote_reply, "c", "a", 2);
  news.reject = true;
  bench.core("a").step(news);
  ASSERT_FALSE(bench.core("a").leads());
  now += 799ms;
  EXPECT_FALSE(votes_for_c("a"));
  now += 1ms;
  EXPECT_TRUE(votes_for_c("a"));
}

TEST_F(RaftLease, DelaysAHandOverUntilItIsReturned) {
  bench.core("a").lend();
  ASSERT_TRUE(bench.core("a").transfer("b"));
  bench.settle();
  ASSERT_TRUE(bench.core("a").wants_leases_back());
  EXPECT_EQ(bench.core("a").lend().valid, 0ms);
  bench.core("a").on_leases_returned();
  bench.settle();
  EXPECT_TRUE(bench.core("b").leads());
}

}  // namespace
}  // namespace dunlin::raft
