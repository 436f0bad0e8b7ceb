// The index of SQLite's log gives its memory back while a store is idle.
#include "runtime/storage/sqlite_shared.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>

namespace dunlin {
namespace {

struct PackedIndex : testing::Test {
  static constexpr std::size_t region_bytes = 32U << 10U, middle = region_bytes / 2;

  void SetUp() override {
    if (::sysconf(_SC_PAGESIZE) > 4096) GTEST_SKIP() << "an index has no whole page to give back";
    bytes[0] = 'h';
    bytes[middle] = 'm';
    bytes.back() = 'e';
  }
  std::string content() const { return {bytes.begin(), bytes.end()}; }

  sqlite_shared shared;
  sqlite_shared::holder reader;
  std::span<char> bytes{static_cast<char*>(shared.region(0, region_bytes, true)), region_bytes};
};

TEST_F(PackedIndex, KeepsItsHeaderAndReturnsWithTheNextLock) {
  const auto before = content();
  shared.pack_index();
  shared.pack_index();
  EXPECT_EQ(bytes[0], 'h');
  EXPECT_EQ(bytes[middle], 0) << "the system has taken the page";
  ASSERT_TRUE(shared.lock(reader, 3, 1, false));
  EXPECT_TRUE(content() == before);
}

TEST_F(PackedIndex, StaysWhileAnotherConnectionHoldsALock) {
  ASSERT_TRUE(shared.lock(reader, 3, 1, false));
  shared.pack_index();
  EXPECT_EQ(bytes[middle], 'm');
}

TEST_F(PackedIndex, StaysIfPackingWouldSaveLittle) {
  std::ranges::fill(bytes.first(middle), 'x');
  shared.pack_index();
  EXPECT_EQ(bytes[middle], 'm');
}

}  // namespace
}  // namespace dunlin
