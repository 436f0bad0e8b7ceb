// What a store answers without waiting for its disk: the right bytes, or nothing.
#include "messages/page_id.hpp"
#include "runtime/disk/crc32c.hpp"
#include "runtime/extents/extent_store.hpp"
#include "tests/support/map_store.hpp"
#include "tests/support/memory_disk.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace dunlin::extents {

namespace {

class PagesAtHand : public ::testing::Test {
protected:
  PagesAtHand() { open(); }

  void open() {
    store.reset();
    auto index = std::make_unique<testing::map_store>(rows);
    store = extent_store::open(disk, std::move(index), clock, random, options).value();
  }
  static std::string id(std::uint64_t n) { return page_at(std::string(page_id_bytes, '\0'), n); }
  void append(std::uint64_t n, const std::string& bytes) {
    ASSERT_TRUE(store->append({id(n), 1, {"b", "k", ""}, std::make_shared<std::string>(bytes)}));
  }
  void write(std::uint64_t n, const std::string& bytes) {
    append(n, bytes);
    ASSERT_TRUE(store->sync());
  }
  std::string at_hand(std::uint64_t n, std::uint64_t offset, std::uint64_t length) {
    const auto bytes = store->read_at_hand(id(n), offset, length);
    return bytes ? *bytes : "nothing";
  }
  testing::memory_content& extent() { return disk.content("extents/" + extent_name(1)); }

  testing::memory_disk disk;
  testing::set_clock clock;
  testing::counted_random random;
  std::shared_ptr<testing::map_tables> rows = std::make_shared<testing::map_tables>();
  extent_options options;
  std::unique_ptr<extent_store> store;
};

}  // namespace

TEST_F(PagesAtHand, AnyRangeOfWhatWasJustWrittenWithoutAReadThatWaits) {
  const auto bytes = random.bytes(200'000);
  write(1, bytes);
  const auto before = extent().reads;
  for (const auto offset : {0U, 1U, 65535U, 65536U})
    for (const auto length : {1U, 65536U, 134'464U})
      EXPECT_EQ(at_hand(1, offset, length), bytes.substr(offset, length));
  EXPECT_EQ(extent().reads, before);
}

TEST_F(PagesAtHand, NeverLessThanWasAskedFor) {
  write(1, "12345");
  EXPECT_EQ(at_hand(1, 3, 2), "45");
  EXPECT_EQ(at_hand(1, 3, 3), "nothing");
  EXPECT_EQ(at_hand(1, 6, 1), "nothing");
  EXPECT_EQ(at_hand(1, 1, UINT64_MAX), "nothing");
  EXPECT_EQ(at_hand(1, 0, 0), "nothing");
  EXPECT_EQ(store->read_at_hand("short", 0, 1), nullptr);
}

TEST_F(PagesAtHand, NeitherBeforeItsSyncNorAfterItIsFreed) {
  append(1, "12345");
  EXPECT_EQ(at_hand(1, 0, 5), "nothing");
  ASSERT_TRUE(store->sync());
  EXPECT_EQ(at_hand(1, 0, 5), "12345");
  ASSERT_TRUE(store->free(id(1), 1));
  EXPECT_EQ(at_hand(1, 0, 5), "nothing");
}

TEST_F(PagesAtHand, DamageIsLeftToTheOrdinaryReadAndItsRepairIsSeen) {
  write(1, "the bytes");
  extent().now.at(extent().now.find("the bytes")) = 'T';
  EXPECT_EQ(at_hand(1, 4, 5), "nothing");
  EXPECT_EQ(store->read(id(1), 4, 5).error(), ec::damaged);
  write(1, "the bytes");
  EXPECT_EQ(at_hand(1, 0, 9), "the bytes");
}

TEST_F(PagesAtHand, EveryRangeComesWithItsChecksumAndOnlyWholeBlocksComeUnverified) {
  const auto bytes = random.bytes(200'000);
  write(1, bytes);
  for (const std::size_t offset : {0, 1, 65'536, 131'071, 196'608})
    for (const std::size_t end : {65'536, 65'537, 196'608, 199'999, 200'000}) {
      if (end <= offset) continue;
      const auto wanted = bytes.substr(offset, end - offset);
      const auto range = store->range_at_hand(id(1), offset, end - offset, verifier::receiver);
      ASSERT_TRUE(range && *range->bytes == wanted) << offset << " to " << end;
      EXPECT_EQ(range->crc32c, crc32c(wanted));
      EXPECT_EQ(range->is_verified, offset % 65'536 != 0 || end == 65'537 || end == 199'999);
      EXPECT_EQ(store->read(id(1), offset, end - offset)->crc32c, crc32c(wanted));
    }
}

TEST_F(PagesAtHand, AnUnverifiedRangeHasTheChecksumOfWhatWasWritten) {
  write(1, "the bytes");
  extent().now.at(extent().now.find("the bytes")) = 'T';
  EXPECT_FALSE(store->range_at_hand(id(1), 0, 0, verifier::store));
  const auto range = store->range_at_hand(id(1), 0, 0, verifier::receiver);
  ASSERT_TRUE(range);
  EXPECT_EQ(*range->bytes, "The bytes");
  EXPECT_EQ(range->crc32c, crc32c("the bytes"));
}

TEST_F(PagesAtHand, ARepeatedShortReadChecksOnlyItsSectors) {
  const auto bytes = random.bytes(100'000);
  write(1, bytes);
  for (const auto offset : {70'000U, 73'720U, 99'990U})
    EXPECT_EQ(at_hand(1, offset, 10), bytes.substr(offset, 10));
  ++extent().now.at(extent().now.find(bytes) + 74'000);
  EXPECT_EQ(at_hand(1, 70'000, 10), bytes.substr(70'000, 10));
  EXPECT_EQ(at_hand(1, 73'720, 10), "nothing");
}

TEST_F(PagesAtHand, OfAnEarlierLifeOnceItHasBeenRead) {
  write(1, "12345");
  open();
  EXPECT_EQ(at_hand(1, 0, 5), "nothing");
  ASSERT_TRUE(store->read(id(1), 0, 0));
  EXPECT_EQ(at_hand(1, 0, 5), "12345");
}

TEST_F(PagesAtHand, ALongPageLeavesMemoryUntilItIsRead) {
  const auto bytes = random.bytes(options.long_page_bytes);
  append(1, "before");
  append(2, bytes);
  write(3, "after");
  EXPECT_EQ(at_hand(1, 0, 6), "before");
  EXPECT_EQ(at_hand(2, 0, 1), "nothing");
  EXPECT_EQ(at_hand(3, 0, 5), "after");
  ASSERT_TRUE(store->read(id(2), 0, 0));
  EXPECT_EQ(at_hand(2, 0, bytes.size()), bytes);
}

TEST_F(PagesAtHand, KnowsABoundedNumberOfPlacesAndKeepsThoseInUse) {
  options.places_at_hand_max = 8;
  open();
  for (std::uint64_t n = 0; n < 100; ++n) {
    write(n, "x");
    ASSERT_EQ(at_hand(0, 0, 1), "x") << n;
  }
  for (std::uint64_t n = 1; n < 92; ++n)
    EXPECT_EQ(at_hand(n, 0, 1), "nothing") << n;
  EXPECT_EQ(at_hand(99, 0, 1), "x");
}

TEST_F(PagesAtHand, KeepsNoFileOpen) {
  options.open_files_max = 1;
  options.extent_bytes_max = 2 * step_bytes;
  open();
  write(1, "first");
  write(2, "second");
  EXPECT_EQ(at_hand(1, 0, 5), "nothing");
  EXPECT_EQ(at_hand(2, 0, 6), "second");
}

}  // namespace dunlin::extents
