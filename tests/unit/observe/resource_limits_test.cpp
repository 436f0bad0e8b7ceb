#include "runtime/observe/resource_limits.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace {

class ResourceLimits : public testing::Test {
protected:
  void TearDown() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text;
  }

  dunlin::resource_limits limits_in(const std::string& groups) {
    write("groups", groups);
    return dunlin::read_limits(root_ / "groups", root_);
  }

private:
  std::filesystem::path root_ = testing::TempDir() + "limits-" + std::to_string(::getpid());
};

TEST_F(ResourceLimits, TheTightestLevelOfVersionTwoCounts) {
  write("pod/cpu.max", "150000 100000\n");
  write("pod/memory.max", "2147483648\n");
  write("pod/box/cpu.max", "max 100000\n");
  write("pod/box/memory.max", "536870912\n");
  write("pod/box/memory.high", "max\n");
  write("other/memory.max", "1000\n");
  const auto found = limits_in("0::/pod/box\n");
  EXPECT_EQ(found.processors, 1.5);
  EXPECT_EQ(found.memory_bytes, 536870912U);
}

TEST_F(ResourceLimits, AContainerOfVersionOneHasItsGroupAtTheTop) {
  write("cpu/cpu.cfs_quota_us", "50000\n");
  write("cpu/cpu.cfs_period_us", "100000\n");
  write("memory/memory.limit_in_bytes", "268435456\n");
  const auto found =
      limits_in("5:cpuset:/\n4:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n0::/\n");
  EXPECT_EQ(found.processors, 0.5);
  EXPECT_EQ(found.memory_bytes, 268435456U);
}

TEST_F(ResourceLimits, VersionOneSpellsNoLimitAsNumbers) {
  write("cpu/cpu.cfs_quota_us", "-1\n");
  write("cpu/cpu.cfs_period_us", "100000\n");
  write("memory/memory.limit_in_bytes", "9223372036854771712\n");
  const auto found = limits_in("4:memory:/\n3:cpu:/\n");
  EXPECT_EQ(found.processors, 0);
  EXPECT_EQ(found.memory_bytes, 0U);
}

}  // namespace
