#include "runtime/disk/appender.hpp"

#include "runtime/disk/posix_disk.hpp"
#include "runtime/simulation/sim_disk.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

namespace dunlin::appender_test {
namespace {

constexpr auto block = appender::block_bytes;

void expect_pieces_in_whole_blocks(disk& storage) {
  const auto bytes = storage.open("file", disk::mode::create).value();
  appender writer(storage, "file", *bytes);
  const std::string large(appender::write_bytes_max + 3, 'x');
  const std::array<std::string_view, 3> pieces{"head", large, "tail"};
  ASSERT_TRUE(writer.write(0, std::array<std::string_view, 1>{"a"}, appender::path::buffered));
  ASSERT_TRUE(writer.write(block, pieces, appender::path::direct));
  auto expected = "a" + std::string(block - 1, '\0') + "head" + large + "tail";
  expected.resize(appender::write_bytes_max + (2 * block));
  EXPECT_TRUE(bytes->pread(0, 2 * expected.size()).value() == expected);
}

TEST(Appender, WritesPiecesInWholeBlocksToASimulatedDisk) {
  simulation::sim_disk storage{1};
  expect_pieces_in_whole_blocks(storage);
  EXPECT_EQ(storage.counted().direct_writes, 2U);
}

TEST(Appender, WritesPiecesInWholeBlocksToARealDisk) {
  const auto folder = testing::TempDir() + "appender-" + std::to_string(::getpid());
  expect_pieces_in_whole_blocks(*posix_disk::open(folder).value());
  std::filesystem::remove_all(folder);
}

TEST(Appender, EndsWhereItsFileMustEnd) {
  simulation::sim_disk storage{1};
  const auto bytes = storage.open("file", disk::mode::create).value();
  appender writer(storage, "file", *bytes, block + 512);
  ASSERT_TRUE(writer.write(block, std::array<std::string_view, 1>{"a"}, appender::path::direct));
  EXPECT_EQ(bytes->size().value(), block + 512);
}

TEST(Appender, ASimulatedDirectWriteIsLostWithoutASyncAndMayFailHalfDone) {
  const std::string data(8 * block, 'x');
  const std::array<std::string_view, 1> pieces{data};
  int lost = 0, half_done = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    simulation::sim_disk storage{seed};
    auto bytes = storage.open("file", disk::mode::create).value();
    ASSERT_TRUE(storage.sync_folder(""));
    appender writer(storage, "file", *bytes);
    storage.fail_call(1);
    EXPECT_FALSE(writer.write(0, pieces, appender::path::direct));
    half_done += bytes->size().value() > 0 ? 1 : 0;
    ASSERT_TRUE(writer.write(0, pieces, appender::path::direct));
    storage.crash();
    lost += storage.open("file", disk::mode::read).value()->pread(0, data.size()).value() != data
                ? 1
                : 0;
  }
  EXPECT_GT(lost, 0);
  EXPECT_GT(half_done, 0);
}

}  // namespace
}  // namespace dunlin::appender_test
