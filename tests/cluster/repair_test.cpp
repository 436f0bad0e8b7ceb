// Copies of pages that a cluster lacks come back, and its status tells of them until then (K4).
#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/quiet_checks.hpp"
#include "tests/trials/settings_workload.hpp"

#include <gtest/gtest.h>

using namespace dunlin;
using namespace std::chrono_literals;
using testkit::joined;
using testkit::seeds;
using testkit::three_nodes;
using testkit::virtual_cluster;

namespace {

struct lagging {
  std::uint64_t lacking = 0;
  int uncompared = 0;
  bool none() const { return lacking == 0 && uncompared == 0; }
};

lagging lag_of(virtual_cluster& cluster, const node_id& name) {
  const auto status = cluster.status(name);
  return {status.storage().lacking(), status.storage().uncompared_size()};
}

bool all_whole(virtual_cluster& cluster) {
  for (const auto& name : cluster.nodes())
    if (!lag_of(cluster, name).none()) return false;
  return true;
}

/// Virtual time until no node lacks anything or has yet to compare.
std::chrono::seconds until_whole(virtual_cluster& cluster, std::chrono::seconds limit) {
  auto passed = 0s;
  for (; passed < limit && !all_whole(cluster); passed += 1s)
    cluster.time().run_for(1s);
  return passed;
}

void put(virtual_cluster& cluster, const node_id& through, int first, int last) {
  for (int i = first; i <= last; ++i)
    ASSERT_EQ(cluster
                  .call(through, "PUT", "/work/" + std::to_string(i), "",
                        std::string(static_cast<std::size_t>(i) * 700, 'x'))
                  .status,
              200);
}

void found(virtual_cluster& cluster) {
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(20s));
  ASSERT_EQ(cluster.call("n1", "PUT", "/work").status, 200);
}

void expect_three_copies(virtual_cluster& cluster) {
  const auto missing = testkit::check_pages(cluster, 3);
  EXPECT_TRUE(missing.empty()) << joined(missing);
}

std::string two_copies_on_four_nodes() {
  auto text = three_nodes + "\n[objects]\nreplicas = 2\nwrite_quorum = 2\n";
  text.insert(text.find('\n', text.find("[cluster]")), "\nlost_after = \"5s\"");
  return text +
         "[[node]]\nname = \"n4\"\nroles = [\"database\", \"storage\"]\n"
         "control = \"127.0.0.1:6401\"\nbulk = \"127.0.0.1:6402\"\nadmin = \"127.0.0.1:6403\"\n";
}

/// Answers the nodes of the first replica set.
std::vector<node_id> fill_and_name_holders(virtual_cluster& cluster) {
  found(cluster);
  put(cluster, "n1", 30, 70);
  until_whole(cluster, 30s);
  auto holders = cluster.replica_set_nodes(0);
  std::ranges::sort(holders);
  return holders;
}

void damage_pages(virtual_cluster& cluster, const node_id& name) {
  auto& disk = cluster.disk(name);
  for (const auto& [path, size] : disk.durable_files("extents"))
    for (std::uint64_t offset = 5000; offset < size && path.ends_with(".extent"); offset += 17'777)
      disk.flip_bit(path, offset, 3);
}

/// Returns the refusal, or an empty string if the order was accepted.
std::string drain(virtual_cluster& cluster, const node_id& name) {
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::DRAIN);
  order.set_node(name);
  return cluster.order("n1", order).refusal();
}

/// The node is down and has the last whole copies; it returns to be drained.
void expect_rescue_by(virtual_cluster& cluster, const node_id& lost, std::size_t beyond_rescue) {
  ASSERT_GT(testkit::check_pages(cluster, 1).size(), beyond_rescue);
  ASSERT_EQ(drain(cluster, lost), "");
  ASSERT_TRUE(cluster.start(lost));
  cluster.time().run_for(30s);
  const auto missing = testkit::check_pages(cluster, 1);
  EXPECT_EQ(missing.size(), beyond_rescue) << joined(missing);
  EXPECT_EQ(cluster.status(lost).storage().pages(), 0U);
}

}  // namespace

TEST(Repair, ANodeThatWasAwaySaysWhatItLacksUntilItIsBack) {
  for (const auto seed : seeds(4)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    virtual_cluster cluster{seed, three_nodes};
    found(cluster);
    put(cluster, "n1", 1, 20);
    cluster.crash("n3");
    put(cluster, "n1", 21, 80);
    ASSERT_TRUE(cluster.start("n3"));
    EXPECT_EQ(lag_of(cluster, "n3").uncompared, 2);
    EXPECT_LE(until_whole(cluster, 60s), 10s);
    expect_three_copies(cluster);
  }
}

TEST(Repair, ARunningRepairFollowsItsBudget) {
  virtual_cluster cluster{
      1, three_nodes + "\n[objects]\npage_bytes = '64KiB'\nrebuild_per_second = '1MiB'"};
  found(cluster);
  cluster.crash("n3");
  for (int i = 0; i < 24; ++i)
    cluster.call("n1", "PUT", "/work/" + std::to_string(i), "", std::string(1U << 20U, 'x'));
  ASSERT_TRUE(cluster.start("n3"));
  cluster.time().run_for(5s);
  EXPECT_FALSE(all_whole(cluster));
  testkit::change_settings(cluster, {{"objects.rebuild_per_second", "1GiB"}});
  EXPECT_LE(until_whole(cluster, 60s), 6s);
}

TEST(Repair, TheRebuildBudgetAppliesUnlessTheFileLimitsOnlyRepair) {
  const auto seconds_for_twelve_mebibytes = [](const std::string& keys) {
    virtual_cluster cluster{1, three_nodes + "\n[objects]\npage_bytes = '64KiB'\n" + keys};
    found(cluster);
    cluster.crash("n3");
    for (int i = 0; i < 12; ++i)
      cluster.call("n1", "PUT", "/work/" + std::to_string(i), "", std::string(1U << 20U, 'x'));
    EXPECT_TRUE(cluster.start("n3"));
    return until_whole(cluster, 60s);
  };
  EXPECT_GE(seconds_for_twelve_mebibytes("repair_per_second = '1MiB'"), 11s);
  EXPECT_GE(seconds_for_twelve_mebibytes("rebuild_per_second = '1MiB'"), 11s);
  EXPECT_LE(seconds_for_twelve_mebibytes("repair_per_second = '1MiB'\nrebuild_per_second = '1GiB'"),
            6s);
}

TEST(Repair, ANodeThatStallsGetsItsCopiesAfterTheRequestHasEnded) {
  virtual_cluster cluster{5, three_nodes};
  found(cluster);
  until_whole(cluster, 30s);
  for (int number = 100; const auto& name : cluster.nodes()) {
    SCOPED_TRACE(name);
    cluster.pause(name);
    put(cluster, name == "n1" ? "n2" : "n1", number, number);
    ++number;
    cluster.time().run_for(100ms);
    cluster.resume(name);
    cluster.time().run_for(5s);
    expect_three_copies(cluster);
  }
}

TEST(Repair, ANodeRunsBeforeItsPagesAreOpened) {
  virtual_cluster cluster{5, three_nodes};
  found(cluster);
  put(cluster, "n1", 1, 20);
  cluster.crash("n3");
  ASSERT_TRUE(cluster.start("n3"));
  EXPECT_FALSE(cluster.pages("n3"));  // nobody has looked through them yet
  ASSERT_TRUE(cluster.wait_until_ready(20s));
  EXPECT_TRUE(cluster.pages("n3"));
  EXPECT_TRUE(cluster.status("n3").troubles().empty());
  EXPECT_EQ(cluster.call("n3", "GET", "/work/7").status, 200);
}

TEST(Repair, DamageThatNobodyReadsIsFoundAndMendedInTime) {
  for (const auto seed : seeds(3)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    virtual_cluster cluster{seed, three_nodes + "\n[objects]\nscrub_interval = \"60s\"\n"};
    found(cluster);
    put(cluster, "n1", 1, 60);
    until_whole(cluster, 30s);
    expect_three_copies(cluster);
    auto& disk = cluster.disk("n2");
    for (const auto& [path, size] : disk.durable_files("extents"))
      for (std::uint64_t offset = 5000 + seed; offset < size; offset += 77'777)
        disk.flip_bit(path, offset, static_cast<int>(offset % 8));
    EXPECT_FALSE(testkit::check_pages(cluster, 3).empty());
    cluster.time().run_for(80s);
    expect_three_copies(cluster);
    EXPECT_TRUE(all_whole(cluster));
  }
}

TEST(Repair, ScrubbingBeginsWhenItsIntervalIsSet) {
  virtual_cluster cluster{1, three_nodes + "\n[objects]\nscrub_interval = \"0s\"\n"};
  found(cluster);
  put(cluster, "n1", 1, 60);
  until_whole(cluster, 30s);
  damage_pages(cluster, "n2");
  cluster.time().run_for(40s);
  EXPECT_FALSE(testkit::check_pages(cluster, 3).empty());
  testkit::change_settings(cluster, {{"objects.scrub_interval", "20s"}});
  cluster.time().run_for(40s);
  expect_three_copies(cluster);
}

TEST(Repair, DamageFoundWhileNobodyCanHelpIsMendedWhenTheyAreBack) {
  virtual_cluster cluster{7, three_nodes + "\n[objects]\nscrub_interval = \"60s\"\n"};
  found(cluster);
  put(cluster, "n1", 1, 30);
  until_whole(cluster, 30s);
  for (const auto* other : {"n1", "n3"})
    cluster.network().cut_both("n2", other);
  auto& disk = cluster.disk("n2");
  for (const auto& [path, size] : disk.durable_files("extents"))
    for (std::uint64_t offset = 5000; offset < size; offset += 77'777)
      disk.flip_bit(path, offset, 3);
  cluster.time().run_for(600s);
  EXPECT_GT(lag_of(cluster, "n2").lacking, 0u);
  cluster.network().heal_all();
  EXPECT_LE(until_whole(cluster, 60s), 15s);
  expect_three_copies(cluster);
}

// Who took its place has been asking the damaged one all along.
TEST(Repair, TheLastWholeCopyIsTakenFromALostNodeThatReturnsToBeDrained) {
  virtual_cluster cluster{7, two_copies_on_four_nodes()};
  const auto holders = fill_and_name_holders(cluster);
  cluster.crash(holders.at(1));
  damage_pages(cluster, holders.at(0));
  cluster.time().run_for(120s);
  expect_rescue_by(cluster, holders.at(1), 0);
}

// All of them list the pages, and no scrub has told them better.
TEST(Repair, ANodeThatLeavesFreesNoPageOfWhichItsSetHasOnlyDamagedCopies) {
  virtual_cluster cluster{7, two_copies_on_four_nodes()};
  const auto lost = fill_and_name_holders(cluster).at(1);
  const auto its_pages = cluster.status(lost).storage().pages();
  cluster.crash(lost);
  cluster.time().run_for(120s);
  for (const auto& name : cluster.nodes())
    if (name != lost) damage_pages(cluster, name);
  expect_rescue_by(cluster, lost, testkit::check_pages(cluster, 1).size() - its_pages);
}

TEST(Repair, ADrainPassesOverPagesThatHaveNoWholeCopy) {
  virtual_cluster cluster{1, two_copies_on_four_nodes()};
  const auto holders = fill_and_name_holders(cluster);
  cluster.time().run_for(1s);  // The check reads a follower, which must have the last object.
  for (const auto& name : holders)
    damage_pages(cluster, name);
  const auto lost = testkit::check_pages(cluster, 1);
  ASSERT_GT(lost.size(), 0U);
  const auto passed_over = [] { return reached_places().at("carrier.damaged_page_left"); };
  const auto before = passed_over();

  const auto& leaving = holders.back();
  ASSERT_EQ(drain(cluster, leaving), "");
  for (auto waited = 0s; cluster.status(leaving).storage().pages() > 0; waited += 5s) {
    ASSERT_LT(waited, 300s);
    cluster.time().run_for(5s);
  }

  EXPECT_GT(passed_over(), before);
  const auto lost_now = testkit::check_pages(cluster, 1);
  EXPECT_EQ(lost_now.size(), lost.size()) << joined(lost) << "and now\n" << joined(lost_now);
  EXPECT_GT(lag_of(cluster, holders.front()).lacking, 0U) << "The status must show the loss.";
}

TEST(Repair, ScrubbingAFullDiskLeavesItsPagesReadable) {
  virtual_cluster cluster{1, three_nodes + "\n[objects]\nscrub_interval = \"5s\"\n"};
  found(cluster);
  put(cluster, "n1", 1, 20);
  cluster.time().run_for(3s);
  cluster.fill_disk("n3", 0);
  cluster.time().run_for(10s);
  EXPECT_TRUE(cluster.runs("n3"));
  expect_three_copies(cluster);
}
