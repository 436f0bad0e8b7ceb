// Where a node with several disks puts its pages, and how it moves them.
#include "tests/unit/storage_node/disk_server.hpp"

namespace dunlin {
namespace disk_moves_test {

using namespace std::chrono_literals;

constexpr std::size_t short_page = 40'000, long_page = 300'000;
constexpr std::uint64_t mebibyte = 1U << 20U;

TEST(DiskPool, F2ShortPagesGoToTheFastDiskAndLongOnesToTheSlow) {
  disk_server it;
  it.start({{}, {.slow = true}});
  it.fill(5, short_page);
  it.fill(3, long_page);
  it.run_for(30s);
  EXPECT_EQ(it.pages_on(0), 5U);
  EXPECT_EQ(it.pages_on(1), 3U);
  it.expect_all_once();
}

TEST(DiskPool, F5ADiskThatFillsUpTakesTheWriteAndMakesRoomAfterwards) {
  disk_server it;
  it.start({{.bytes_max = 2 * mebibyte}, {.slow = true}});
  it.fill(45, short_page);
  EXPECT_EQ(it.pages_on(0), 45U);
  it.pool->note_use(disk_server::page(0));
  it.run_for(30s);
  EXPECT_EQ(it.pages_on(0), 36U);  // seven tenths
  it.expect_all_once();
  EXPECT_TRUE(it.lies_on(0, 0)) << "what is read stays on the fast disk";
  EXPECT_TRUE(it.lies_on(1, 1));
}

TEST(DiskPool, F19APageThatIsReadOftenMovesToTheFastDisk) {
  disk_server it;
  it.start({{}, {.slow = true}});
  it.fill(4, long_page);
  for (const auto number : {2, 2, 3, 2, 2})
    it.read(number);
  it.run_for(5s);
  EXPECT_EQ(it.pages_on(0), 1U);
  it.expect_all_once();
}

TEST(DiskPool, F19ANewDiskIsFilledUntilBothAreAboutEven) {
  disk_server it;
  it.start({{.bytes_max = 8 * mebibyte}});
  it.fill(160, short_page);
  it.start({{.bytes_max = 8 * mebibyte}, {.bytes_max = 8 * mebibyte}});
  it.run_for(60s);
  EXPECT_NEAR(static_cast<double>(it.pages_on(1)), 70, 3);
  const auto moved = it.pool->status().disks[0].moved_bytes;
  it.run_for(120s);
  EXPECT_EQ(it.pool->status().disks[0].moved_bytes + it.pool->status().disks[1].moved_bytes, moved);
  it.expect_all_once();
}

TEST(DiskPool, ADrainLosesNothingWhereverThePowerFails) {
  for (std::uint64_t call = 1; call < 120; ++call) {
    SCOPED_TRACE("call and seed " + std::to_string(call));
    disk_server it{call};
    it.uses_sqlite = true;
    it.start({{.drains = true}, {}});
    it.fill(12, short_page);
    it.hang(1);  // the drain begins when the disk has opened, at the mover's next look
    it.start({{}, {.drains = true}});
    it.run_for(2500ms);
    it.hang(1, false);
    ASSERT_EQ(it.pages_on(1), 12U);
    it.drives[call % 2].bytes.crash_after(call / 2 + 1);
    it.run_for(2s);
    it.start({{}, {.drains = true}});
    it.run_for(20s);
    EXPECT_EQ(it.pages_on(1), 0U);
    it.expect_all_once();
  }
}

TEST(DiskPool, ADiskThatFailsIsLeftOutAndUsedWhenItIsBack) {
  disk_server it;
  it.start({{}, {.slow = true}});
  it.fill(3, long_page);
  it.drives[1].fails = [](auto) { return true; };
  for (int i = 0; i < 3; ++i)
    EXPECT_FALSE(it.is_done(it.write(0, long_page)));
  EXPECT_EQ(it.pool->losses(), 1U);
  EXPECT_TRUE(it.pool->status().disks[1].away);
  it.fill(2, long_page);
  EXPECT_TRUE(it.is_done(it.write(0, long_page))) << "as repair does";
  EXPECT_EQ(it.pool->held(), 3U);
  it.drives[1].fails = nullptr;
  it.run_for(60s);
  it.expect_all_once();
}

TEST(DiskPool, APageGoesToAnotherDiskIfItsOwnHasJustFilledUp) {
  disk_server it;
  it.start({{}, {.slow = true}});
  it.drives[0].bytes.leave_free(0);
  it.fill(1);
  EXPECT_EQ(it.pages_on(1), 1U);
  it.drives[1].bytes.leave_free(0);
  EXPECT_EQ(it.write(1)->value().error(), ec::disk_full);
}

TEST(DiskPool, ARepeatedPageGoesToTheDiskThatHoldsIt) {
  disk_server it;
  it.start({{}, {.slow = true}});
  it.fill(1, short_page);
  EXPECT_EQ(it.write(0, long_page)->value().error(), ec::already_exists);
  EXPECT_TRUE(it.is_done(it.write(0, short_page)));
  it.expect_all_once();
}

TEST(DiskPool, ADrainKeepsToTheBudgetOfTheWholeNode) {
  disk_server it;
  it.options.routing.moved_bytes_per_second = mebibyte;
  it.start({{.drains = true}, {}, {}});
  it.fill(80, mebibyte / 4);
  it.start({{}, {.drains = true}, {.drains = true}});
  it.run_for(10s);
  EXPECT_NEAR(static_cast<double>(it.pages_on(0)), 44, 4);
}

// Disks of random speeds take writes, repeats, reads and frees, while two of them drain.
TEST(DiskPool, WritesAndFreesOfAPageKeepTheirOrderWhilePagesMove) {
  constexpr std::size_t pages = 60;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random{seed};
    disk_server it{seed};
    it.start({{.drains = true}, {.drains = true}, {}, {}});
    it.fill(pages);
    for (auto& one : it.drives)
      one.delay = std::chrono::milliseconds(1 + random() % 40);
    it.start({{}, {}, {.drains = true}, {.drains = true}});
    std::map<std::size_t, disk_server::answer<accepted>> last_writes;
    std::map<std::size_t, disk_server::answer<page_answer>> reads;
    for (auto step = 0; step < 150; ++step) {
      const auto number = random() % pages;
      if (const auto what = random() % 4; what == 0 && number % 2 == 0) {
        it.free(number);
        it.lengths.erase(number);
        last_writes.erase(number);
      } else if (what == 1) {
        last_writes[number] = it.write(number);
      } else if (number % 2 == 1) {
        reads[step] = it.read(number);
      }
      it.run_for(std::chrono::milliseconds(random() % 3));
    }
    it.run_for(40s);
    for (const auto& [number, written] : last_writes)
      EXPECT_TRUE(it.is_done(written)) << "page " << number;
    for (const auto& [step, read] : reads)
      EXPECT_TRUE(it.is_done(read)) << "step " << step;
    it.expect_all_once();
    EXPECT_EQ(it.pages_on(2) + it.pages_on(3), 0U);
  }
}

}  // namespace disk_moves_test
}  // namespace dunlin
