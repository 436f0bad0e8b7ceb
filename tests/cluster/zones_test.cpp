// Partitions and replica sets are spread over zones (F2).
#include "apps/testkit/virtual_cluster.hpp"
#include "messages/cluster_map.hpp"
#include "tests/cluster/topologies.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <set>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

/// Each node has a rack of its own. The letter in its name is its zone.
std::string three_zones() {
  std::string text =
      "[cluster]\nname = 'zones'\nfolder = '/virtual'\n[metadata]\npartitions = 5\n"
      "[objects]\nreplica_sets = 6\n";
  for (int i = 0; i < 6; ++i)
    text += fmt::format(
        "[[node]]\nname = '{0}{1}'\nzone = '{0}'\nrack = 'r{2}'\n"
        "roles = ['database', 'storage', 'access']\ncontrol = '127.0.0.1:{2}1'\n"
        "bulk = '127.0.0.1:{2}2'\nadmin = '127.0.0.1:{2}3'\ns3 = '127.0.0.1:{2}0'\n",
        "abc"[i / 2], i % 2 + 1, 710 + i);
  return text;
}

void expect_all_in_three_zones(const v1::ClusterMap& map) {
  const auto zones_of = [](const auto& group) {
    std::set<char> zones;
    for (const auto& name : group.nodes())
      zones.insert(name.front());
    return zones.size();
  };
  for (const auto& one : maps::all_partitions(map))
    EXPECT_EQ(zones_of(one), 3U) << one.ShortDebugString();
  for (const auto& one : map.replica_sets())
    EXPECT_EQ(zones_of(one), 3U) << one.ShortDebugString();
}

TEST(Zones, F2MetadataAndDataSurviveAZoneAlsoAfterADrain) {
  const auto seed = seeds(1).front();
  SCOPED_TRACE("seed " + std::to_string(seed));
  virtual_cluster cluster{seed, three_zones()};
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  expect_all_in_three_zones(cluster.layout());
  const std::string body(40'000, 'x');
  for (int i = 0; i < 8; ++i) {
    ASSERT_EQ(cluster.call("b1", "PUT", fmt::format("/bucket{}", i)).status, 200);
    ASSERT_EQ(cluster.call("b1", "PUT", fmt::format("/bucket{}/old", i), "", body).status, 200);
  }
  cluster.time().run_for(5s);
  v1::LayoutOrder drain;
  drain.set_action(v1::LayoutOrder::DRAIN);
  drain.set_node("a1");
  ASSERT_EQ(cluster.order("b1", drain).refusal(), "");
  cluster.time().run_for(90s);
  ASSERT_FALSE(maps::partition_holders(cluster.layout()).contains("a1"));
  expect_all_in_three_zones(cluster.layout());
  cluster.crash("c1");
  cluster.crash("c2");
  cluster.time().run_for(5s);
  for (int i = 0; i < 8; ++i) {
    EXPECT_EQ(cluster.call("b1", "GET", fmt::format("/bucket{}/old", i)).body, body);
    EXPECT_EQ(cluster.call("b1", "PUT", fmt::format("/bucket{}/new", i), "", body).status, 200);
  }
}

}  // namespace
}  // namespace dunlin::testkit
