#include "apps/assembly/whole_file.hpp"

#include "runtime/simulation/sim_disk.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <random>
#include <set>

using namespace dunlin;
using assembly::read_whole_file;
using assembly::write_whole_file;

namespace {

const std::string path = "node/small";
constexpr std::size_t bytes_max = 1u << 16;

/// Of many sectors, each of which a power failure may tear away, and of a length of its own.
std::string content(int number) {
  return std::string(3000 + static_cast<std::size_t>(number) % 7 * 500,
                     static_cast<char>('a' + number % 26));
}

std::optional<std::string> read(disk& storage) {
  return read_whole_file(storage, path, bytes_max).value();
}

/// The next call of this kind is the last one that succeeds.
void fail_after(simulation::sim_disk& storage, simulation::disk_call last) {
  storage.set_fault([last, broken = false](simulation::disk_call what, const std::string&) mutable {
    const auto error = broken ? std::optional<ec>(ec::io_error) : std::nullopt;
    broken = broken || what == last;
    return error;
  });
}

}  // namespace

TEST(WholeFile, IsDurableOnceWrittenInAFolderThatWasNotThere) {
  simulation::sim_disk storage{1};
  EXPECT_EQ(read(storage), std::nullopt);
  ASSERT_TRUE(write_whole_file(storage, path, content(1)));
  storage.crash();
  EXPECT_EQ(read(storage), content(1));
  ASSERT_TRUE(write_whole_file(storage, path, "short"));
  storage.crash();
  EXPECT_EQ(read(storage), "short") << "nothing is left of the longer one";
}

TEST(WholeFile, HasTheOldBytesOrTheNewOnesWhereverThePowerFails) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    simulation::sim_disk storage{seed};
    auto old = std::optional<std::string>{};
    for (int number = 1; number <= 24; ++number) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", power fails in call " +
                   std::to_string(number % 12 + 1));
      storage.crash_after(static_cast<std::uint64_t>(number % 12 + 1));
      const auto wrote = write_whole_file(storage, path, content(number));
      storage.crash();
      const auto now = read(storage);
      ASSERT_TRUE(now == content(number) || (!wrote && now == old));
      old = now;
    }
  }
}

// As when one start after the other fails, and then the power does.
TEST(WholeFile, IsNeverAMixtureThoughTheDiskFailsInOneLifeAfterTheOther) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    simulation::sim_disk storage{seed};
    std::mt19937_64 luck{seed};
    std::set<std::optional<std::string>> possible{std::nullopt};
    for (int number = 1; number <= 40; ++number) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", write " + std::to_string(number));
      storage.set_fault([&](simulation::disk_call, const std::string&) {
        return luck() % 8 == 0 ? std::optional<ec>(ec::io_error) : std::nullopt;
      });
      if (write_whole_file(storage, path, content(number))) possible.clear();
      possible.insert(content(number));
      storage.set_fault({});
      const auto power_fails = luck() % 2 == 0;
      power_fails ? storage.crash() : storage.end_process();
      const auto now = read(storage);
      ASSERT_TRUE(possible.contains(now));
      if (power_fails) possible = {now};
    }
  }
}

// The first write leaves an empty temporary file, the second removes it but cannot sync the folder,
// and the third fails after its rename. If the removal were still not durable by then, one power
// failure in 16 would put the empty file in place.
TEST(WholeFile, NeverTakesALeftoverWhoseRemovalCouldNotBeSynced) {
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    simulation::sim_disk storage{seed};
    ASSERT_TRUE(write_whole_file(storage, path, content(0)));
    fail_after(storage, simulation::disk_call::open);
    ASSERT_FALSE(write_whole_file(storage, path, content(1)));
    fail_after(storage, simulation::disk_call::remove);
    ASSERT_FALSE(write_whole_file(storage, path, content(2)));
    fail_after(storage, simulation::disk_call::rename);
    ASSERT_FALSE(write_whole_file(storage, path, content(3)));
    storage.set_fault({});
    ASSERT_TRUE(read(storage) == content(3));
    storage.crash();
    const auto now = read(storage);
    ASSERT_TRUE(now == content(0) || now == content(3));
  }
}

TEST(WholeFile, SurvivesAPowerFailureAfterThreeWritesThatFailInAnyCall) {
  constexpr std::uint64_t calls = 10;  // A write makes fewer calls, so the last choice succeeds.
  constexpr std::uint64_t combinations = calls * calls * calls;
  const std::set<std::optional<std::string>> whole{content(0), content(1), content(2), content(3)};
  for (std::uint64_t seed = 0; seed < 16 * combinations; ++seed) {
    simulation::sim_disk storage{seed};
    ASSERT_TRUE(write_whole_file(storage, path, content(0)));
    auto choices = seed;
    for (int number = 1; number <= 3; ++number, choices /= calls) {
      const auto failing = choices % calls + 1;
      storage.fail_call(failing);
      ASSERT_TRUE(write_whole_file(storage, path, content(number)) || failing < calls);
    }
    storage.crash();
    ASSERT_TRUE(whole.contains(read(storage))) << "seed " << seed;
  }
}

TEST(WholeFile, KeepsTheOldBytesWhenTheDiskIsFull) {
  simulation::sim_disk storage{1};
  ASSERT_TRUE(write_whole_file(storage, path, content(1)));
  storage.leave_free(100);
  EXPECT_EQ(write_whole_file(storage, path, content(2)).error(), ec::disk_full);
  EXPECT_EQ(read(storage), content(1));
  storage.give_back();
  EXPECT_TRUE(write_whole_file(storage, path, content(3)));
  EXPECT_EQ(read(storage), content(3));
}

TEST(WholeFile, LongerThanItMayBeIsDamaged) {
  simulation::sim_disk storage{1};
  ASSERT_TRUE(write_whole_file(storage, path, std::string(100, 'x')));
  EXPECT_EQ(read_whole_file(storage, path, 100).value(), std::string(100, 'x'));
  EXPECT_EQ(read_whole_file(storage, path, 99).error(), ec::damaged);
}
