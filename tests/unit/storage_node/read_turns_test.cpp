#include "actors/storage_node/read_turns.hpp"

#include <gtest/gtest.h>

namespace dunlin {

using namespace std::chrono_literals;

struct ReadTurns : ::testing::Test {
  static constexpr std::uint64_t first_background = 1000;

  void add(int clients, int background) {
    for (; clients > 0; --clients)
      turns.add({.id = ++last_client, .since = now});
    for (; background > 0; --background)
      turns.add_background(last_background++);
  }
  std::optional<read_turns::turn> take() {
    return turns.take(now, [](std::uint64_t) { return true; });
  }

  read_turns turns{2, {}, 8s, std::make_shared<client_activity>()};
  read_turns::time now = 100s;
  std::uint64_t last_client = 0, last_background = first_background;
};

TEST_F(ReadTurns, BackgroundReadsUseAllIdleReadersButWaitInNoMailbox) {
  add(0, 5);
  EXPECT_NE(take()->reader, take()->reader);
  EXPECT_FALSE(take());
  add(1, 0);
  EXPECT_EQ(take()->id, 1U);
}

TEST_F(ReadTurns, BesideClientsOneBackgroundReadRunsAndRestsAsLongAsItTook) {
  add(1, 5);
  const auto client = *take(), background = *take();
  EXPECT_EQ(background.id, first_background);
  now += 200ms;
  turns.on_done(client.reader, now);
  EXPECT_FALSE(take());
  EXPECT_EQ(turns.on_done(background.reader, now), 200ms);
  EXPECT_FALSE(take());
  now += 200ms;
  EXPECT_TRUE(take());
}

TEST_F(ReadTurns, ACrowdOfClientsLeavesBackgroundReadsASmallShare) {
  add(200, 200);
  int background = 0;
  for (int served = 0; served < 90; ++served) {
    const auto turn = *take();
    background += turn.id >= first_background ? 1 : 0;
    turns.on_done(turn.reader, now += 1ms);
  }
  EXPECT_EQ(background, 10);
}

TEST_F(ReadTurns, OnlyAReaderThatFinishesNothingIsSilent) {
  add(6, 0);
  while (take()) {}
  turns.on_done(1, now + 7s);
  now += 8s;
  EXPECT_TRUE(turns.is_silent(0, now));
  EXPECT_FALSE(turns.are_all_silent(now));
  EXPECT_TRUE(turns.are_all_silent(now + 7s));
}

}  // namespace dunlin
