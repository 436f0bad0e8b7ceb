#include "runtime/topology/healing.hpp"

#include <gmock/gmock.h>

namespace dunlin::topology {
namespace {

using namespace std::chrono_literals;

healing_keys healing_keys_of(const std::string& cluster, const std::string& metadata) {
  const auto outcome = read_text(
      "[cluster]\nname = 'c'\n" + cluster + "\n[metadata]\nreplicas = 1\n" + metadata +
          "\n[objects]\nreplicas = 1\n[[node]]\nname = 'n1'\n"
          "roles = ['database', 'storage', 'access', 'queue']\ncontrol = '127.0.0.1:7101'\n"
          "bulk = '127.0.0.1:7102'\nadmin = '127.0.0.1:7103'\ns3 = '127.0.0.1:7104'\n",
      "/c.toml");
  return outcome.read.value().options.sections.get<healing_keys>();
}

TEST(HealingKeys, OnlyANewClusterHasThemOnByDefault) {
  const auto keys = healing_keys_of("", "");
  const auto old = keys.in_force(0), fresh = keys.in_force(18);
  EXPECT_TRUE(old.lost_after == 0s && old.split_bytes == 0 && old.split_rate == 0 &&
              old.free_min == 0);
  EXPECT_TRUE(fresh.lost_after > 0s && fresh.split_bytes > 0 && fresh.split_rate > 0 &&
              fresh.free_min > 0);
}

TEST(HealingKeys, AValueInTheFileWinsEvenIfItIsZero) {
  const auto keys = healing_keys_of("lost_after = '0s'", "split_rate = 7");
  EXPECT_EQ(keys.in_force(18).lost_after, 0s);
  EXPECT_EQ(keys.in_force(0).split_rate, 7U);
  EXPECT_THAT(keys.recommendations(),
              testing::ElementsAre("metadata.split_bytes = \"4GiB\"", "objects.free_min = 0.1"));
}

}  // namespace
}  // namespace dunlin::topology
