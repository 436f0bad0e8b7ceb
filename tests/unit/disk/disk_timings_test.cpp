#include "runtime/disk/disk_timings.hpp"

#include <gtest/gtest.h>

namespace dunlin {

using namespace std::chrono_literals;

struct DiskTimings : ::testing::Test {
  void read(int count, disk_calls::time each, bool of_pages = true) {
    for (; count > 0; --count) {
      const auto call = calls->begin(disk_calls::kind::read, of_pages, now);
      calls->end(call, now += each);
    }
  }
  std::string said() const {
    const auto found = watch.look(now).at(0);
    return found.hanging + found.slow;
  }

  disk_timings watch;
  std::shared_ptr<disk_calls> calls = watch.add("/mnt/a");
  disk_calls::time now = 1000s;
};

TEST_F(DiskTimings, NamesASlowDiskUntilItRecoversOrRests) {
  read(4, 1200ms);
  read(100, 1ms, false);
  EXPECT_EQ(said(), "disk /mnt/a is slow: reads take about 1.2 s");
  read(13, 1ms);
  EXPECT_EQ(said(), "");
  read(4, 1200ms);
  now += 3min;
  EXPECT_EQ(said(), "");
}

TEST_F(DiskTimings, IgnoresRareSlowCallsAndOnePauseOfTheProcess) {
  for (int round = 0; round < 20; ++round) {
    read(1, 2s);
    read(7, 1ms);
    EXPECT_EQ(said(), "");
  }
  read(16, 1ms);
  std::vector<disk_calls::call> caught(8);
  for (auto& one : caught)
    one = calls->begin(disk_calls::kind::read, true, now);
  now += 1min;
  for (const auto& one : caught)
    calls->end(one, now);
  EXPECT_EQ(said(), "");
}

TEST_F(DiskTimings, NamesAHangingCallAmongQuickOnes) {
  const auto stuck = calls->begin(disk_calls::kind::sync, true, now);
  read(190, 100ms);
  EXPECT_EQ(said(), "");
  read(10, 100ms);
  EXPECT_EQ(said(), "disk /mnt/a hangs: it has not answered a call for 20 s");
  calls->end(stuck, now);
  EXPECT_EQ(said(), "");
  calls.reset();
  EXPECT_TRUE(watch.look(now).empty());
}

}  // namespace dunlin
