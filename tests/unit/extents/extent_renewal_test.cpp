// What an extent store finds after a sync that failed and a process that ended (K2).
#include "messages/page_id.hpp"
#include "runtime/extents/extent_store.hpp"
#include "runtime/simulation/sim_disk.hpp"
#include "tests/support/map_store.hpp"
#include "tests/support/memory_disk.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <optional>

namespace dunlin::extents {

namespace {

/// Pages whose sync fails, and the process that ends with it. Then a start to which something
/// happens, and the power fails: what is held can be read.
void check_start(std::uint64_t seed, const std::function<void(simulation::sim_disk&)>& trouble) {
  simulation::sim_disk disk(seed);
  testing::set_clock clock;
  testing::counted_random random;
  const auto rows = std::make_shared<testing::map_tables>();
  const auto open = [&] {
    return extent_store::open(disk, std::make_unique<testing::map_store>(rows), clock, random,
                              {.rows_per_commit = 1});
  };
  const auto id = [](std::uint64_t n) { return page_at(std::string(16, '\0'), n); };
  auto store = open().value();
  for (std::uint64_t n = 0; n < 3; ++n)
    ASSERT_TRUE(store->append(
        {id(n), 1, {"bucket", "key", ""}, std::make_shared<const std::string>(20'000, 'x')}));
  disk.fail_sync(1);
  ASSERT_FALSE(store->sync());
  store.reset();
  disk.crash();  // the process alone
  trouble(disk);
  static_cast<void>(open());
  disk.set_fault({});
  disk.crash();
  store = open().value();
  for (std::uint64_t n = 0; n < 3; ++n)
    EXPECT_TRUE(!store->holds(id(n)) || store->read(id(n), 0, 0)) << "seed " << seed;
}

}  // namespace

TEST(ExtentRenewal, NoRowOutlivesItsPageWhereverAStartIsCutShort) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed)
    for (std::uint64_t call = 1; call <= 25; ++call)
      check_start(seed, [&](simulation::sim_disk& disk) { disk.crash_after(call); });
}

TEST(ExtentRenewal, WhatAStartFindsIsWrittenAsItWasReadAndNotReadAgain) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed)
    for (int call = 1; call <= 25; ++call)
      check_start(seed, [&](simulation::sim_disk& disk) {
        disk.set_fault([&disk, call](auto, const auto&) mutable -> std::optional<ec> {
          if (--call == 0) disk.drop_clean_pages();
          return std::nullopt;
        });
      });
}

TEST(ExtentRenewal, APageThatIsHeldIsStillThereWhenThePowerFails) {
  const auto page = page_at(std::string(16, '\0'), 1);
  const auto bytes = std::make_shared<const std::string>(20'000, 'x');
  int held = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    simulation::sim_disk disk(seed);
    testing::set_clock clock;
    testing::counted_random random;
    const auto rows = std::make_shared<testing::map_tables>();
    const auto open = [&] {
      return extent_store::open(disk, std::make_unique<testing::map_store>(rows), clock, random)
          .value();
    };
    auto store = open();
    ASSERT_TRUE(store->append({page, 1, {"bucket", "key", ""}, bytes}));
    disk.fail_sync(1);
    ASSERT_FALSE(store->sync());
    store.reset();
    disk.crash();  // the process alone
    store = open();
    held += store->holds(page) ? 1 : 0;
    store.reset();
    disk.crash();
    store = open();
    EXPECT_TRUE(!store->holds(page) || store->read(page, 0, 0)) << "seed " << seed;
  }
  EXPECT_EQ(held, 30);
}

}  // namespace dunlin::extents
