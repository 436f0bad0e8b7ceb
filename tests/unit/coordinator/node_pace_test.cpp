#include "actors/coordinator/node_pace.hpp"

#include <gtest/gtest.h>

namespace dunlin {

using namespace std::chrono_literals;

TEST(NodePace, GrowsPatientWhenAllNodesAreSlowButNotWhenOneIs) {
  node_pace pace(100ms);
  for (int sample = 0; sample < 300; ++sample)
    pace.note_duration(sample % 3 == 0 ? 1200ms : 2ms);
  EXPECT_EQ(pace.patience(), 100ms);
  for (int sample = 0; sample < 30; ++sample)
    pace.note_duration(400ms);
  EXPECT_GT(pace.patience(), 1s);
  EXPECT_LT(pace.patience(), 3s);
}

TEST(NodePace, RationsEarlySecondRequests) {
  node_pace pace(100ms);
  EXPECT_EQ(pace.delay_of_second_request(30ms, 10s), 70ms);
  int allowed = 0;
  for (int read = 0; read < 100; ++read)
    allowed += pace.delay_of_second_request(100ms, 10s) == 0ms ? 1 : 0;
  EXPECT_EQ(allowed, 16);
  EXPECT_EQ(pace.delay_of_second_request(2s, 10s), 0ms);
  EXPECT_EQ(pace.delay_of_second_request(100ms, 11s), 0ms);
}

TEST(NodePace, TellsANodeThatOrdersACrowdFromASlowOne) {
  node_pace pace(100ms);
  pace.note_answer("one disk hangs", 7, 9998ms, 10s);
  pace.note_answer("slow", 7, 9s, 10s);
  pace.note_answer("ordering", 7, 9950ms, 10s);
  EXPECT_FALSE(pace.orders_reads("one disk hangs", 7, 10s));
  EXPECT_FALSE(pace.orders_reads("slow", 7, 10s));
  EXPECT_TRUE(pace.orders_reads("ordering", 7, 10s));
  EXPECT_FALSE(pace.orders_reads("ordering", 8, 10s));
  EXPECT_FALSE(pace.orders_reads("ordering", 7, 11s));
}

TEST(NodePace, AvoidsANodeLongerWithEachRelapseAndForgivesIt) {
  node_pace pace(100ms);
  const auto is_slow = [&](auto now) { return pace.slow_nodes(now).contains("a"); };
  pace.note_slow("a", 10s);
  pace.note_slow("a", 11s);
  EXPECT_TRUE(is_slow(11s));
  EXPECT_FALSE(is_slow(12s));
  pace.note_slow("a", 12s);
  EXPECT_TRUE(is_slow(15s));
  pace.note_slow("a", 100s);
  EXPECT_FALSE(is_slow(102s));
}

}  // namespace dunlin
