#include "runtime/simulation/sim_disk.hpp"
#include "runtime/storage/sqlite_store.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace dunlin::checkpoint_io_test {
namespace {

constexpr int rows = 40;

struct CheckpointIo : testing::Test {
  CheckpointIo() {
    fill('a');
    store->checkpoint();
  }
  static std::string value(char fill) { return std::string(16U << 10U, fill); }
  void fill(char with) {
    for (int row = 0; row < rows; ++row)
      store->put(table::objects, std::to_string(row), value(with));
    store->commit();
  }

  simulation::sim_disk storage{1};
  std::unique_ptr<sqlite_store> store = sqlite_store::open(storage, "state.db").value();
};

TEST_F(CheckpointIo, MovesRunsOfPagesInFewCalls) {
  fill('b');
  const auto before = storage.counted();
  store->background()->checkpoint();
  constexpr std::uint64_t pages = rows * 8;
  EXPECT_LT(storage.counted().reads - before.reads, pages / 4);
  EXPECT_LT(storage.counted().writes - before.writes, pages / 4);
  EXPECT_EQ(store->get(table::objects, "7"), value('b'));
}

// Whichever write fails, no reader may get a page that the checkpoint has not replaced.
TEST_F(CheckpointIo, AFailedWriteLosesNoCommit) {
  for (int failing = 1;; ++failing) {
    const auto with = static_cast<char>('a' + failing);
    fill(with);
    int writes = 0;
    storage.set_fault([&](simulation::disk_call what, const std::string& path) {
      const auto fails =
          what == simulation::disk_call::pwrite && path == "state.db" && ++writes == failing;
      return fails ? std::optional(ec::io_error) : std::nullopt;
    });
    const auto expect_rows = [&] {
      for (int row = 0; row < rows; ++row)
        ASSERT_TRUE(store->get(table::objects, std::to_string(row)) == value(with)) << failing;
    };
    try {
      store->background()->checkpoint();
    } catch (const store_error&) {
      EXPECT_GE(writes, failing);
    }
    try {
      store->release_memory();
      expect_rows();
    } catch (const store_error&) {
      EXPECT_EQ(writes, failing);
    }
    storage.set_fault({});
    store.reset();
    store = sqlite_store::open(storage, "state.db").value();
    expect_rows();
    if (writes < failing) break;
  }
}

}  // namespace
}  // namespace dunlin::checkpoint_io_test
