#include "apps/dunlin/disk_protection.hpp"

#include "apps/cluster_view/redundancy.hpp"
#include "apps/dunlin/devices.hpp"
#include "messages/classes/classes.hpp"
#include "runtime/topology/class_rules.hpp"
#include "runtime/topology/machine.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

namespace disk_protection_test {

namespace {

using namespace dunlin;

/// Returns the machines n1, n2 and so on, with so many disks each.
topology::cluster machines_with(const std::vector<std::size_t>& disks) {
  topology::cluster made;
  for (std::size_t place = 0; place < disks.size(); ++place) {
    const auto machine = "n" + std::to_string(place + 1);
    for (std::size_t disk = 0; disk <= disks[place]; ++disk) {
      auto& node = made.nodes.emplace_back();
      node.name = disk == 0 ? machine : topology::disk_node_name(machine, disk);
      node.roles = {disk == 0 ? topology::role::access : topology::role::storage};
      if (disk > 0) node.roles.insert(topology::role::database);
      node.rack = machine;
    }
  }
  return made;
}

std::string code_of_machines(const std::vector<std::size_t>& disks) {
  const auto code = commands::code_for_disks(machines_with(disks));
  return code ? code->name() + ": " + classes::describe(*code) : "none";
}

v1::LayoutReport report_with_classes(const std::vector<std::string>& names,
                                     const std::string& usual) {
  v1::LayoutReport made;
  for (const auto& name : names) {
    auto& one = *made.add_classes();
    one.set_name(name);
    one.set_is_default(name == usual);
  }
  return made;
}

}  // namespace

TEST(DiskProtection, TheCodeHasTwoParityFragmentsAndALimitFromThreeMachinesOn) {
  EXPECT_EQ(code_of_machines({3}), "none");
  EXPECT_EQ(code_of_machines({4}), "disks-2-2: 2+2, 4 per rack");
  EXPECT_EQ(code_of_machines({5}), "disks-3-2: 3+2, 5 per rack");
  EXPECT_EQ(code_of_machines({12}), "disks-4-2: 4+2, 6 per rack");
  EXPECT_EQ(code_of_machines({6, 6}), "disks-4-2: 4+2, 6 per rack");
  EXPECT_EQ(code_of_machines({6, 2, 2}), "machines-4-2: 4+2, 2 per rack");
  EXPECT_EQ(commands::voters_for_disks(2), 2U);
  EXPECT_EQ(commands::voters_for_disks(4), 3U);
  EXPECT_EQ(commands::voters_for_disks(5), 5U);
}

TEST(DiskProtection, OneOrderRaisesTheVotersApartFromTheCopiesAndAddsTheCode) {
  auto report = report_with_classes({"base"}, "base");
  const auto plan = [&](const std::vector<std::size_t>& disks, std::uint32_t least) {
    const auto order = commands::order_for_disks(machines_with(disks), report, least);
    return std::tuple(order.voters(), order.copies(), order.classes().make_default());
  };
  EXPECT_EQ(plan({2}, 1), std::tuple(2U, 2U, ""));
  EXPECT_EQ(plan({3}, 1), std::tuple(3U, 3U, ""));
  EXPECT_EQ(plan({2, 2, 2}, 1), std::tuple(5U, 3U, "machines-4-2"));
  EXPECT_EQ(plan({2, 2, 2}, 5), std::tuple(5U, 5U, "machines-4-2"));

  const auto mirror = commands::order_for_disks(machines_with({2}), report);
  report.set_fewest_voters(2);
  report.set_fewest_copies(1);
  EXPECT_FALSE(commands::is_fulfilled(mirror, report));
  report.set_fewest_copies(2);
  EXPECT_TRUE(commands::is_fulfilled(mirror, report));
}

TEST(DiskProtection, PartitionsAndVolumesLeadToTheirDevices) {
  namespace fs = std::filesystem;
  const auto sys = fs::temp_directory_path() / ("dunlin-sysfs-" + std::to_string(::getpid()));
  for (const auto* partition : {"sda/sda1", "sda/sda2", "sdb/sdb1"}) {
    fs::create_directories(sys / partition);
    std::ofstream(sys / partition / "partition") << "1\n";
  }
  for (const auto& [upper, lower] :
       {std::pair{"md0", "sda/sda2"}, {"md0", "sdb/sdb1"}, {"dm-0", "md0"}}) {
    fs::create_directories(sys / upper / "slaves");
    fs::create_directory_symlink(sys / lower, sys / upper / "slaves" / fs::path(lower).filename());
  }
  fs::create_directory_symlink(sys / "sda/sda1", sys / "8:1");
  EXPECT_THAT(commands::devices_below(sys / "8:1"), testing::ElementsAre("sda"));
  EXPECT_THAT(commands::devices_below(sys / "sdb"), testing::ElementsAre("sdb"));
  EXPECT_THAT(commands::devices_below(sys / "dm-0"), testing::ElementsAre("sda", "sdb"));
  EXPECT_THAT(commands::devices_below(sys / "0:33"), testing::IsEmpty());
  fs::remove_all(sys);
}

TEST(DiskProtection, ACodeHasEitherASafeLimitOrNone) {
  for (std::uint32_t limit = 1; limit <= 8; ++limit)
    EXPECT_EQ(topology::flaw_of({"coded", 0, 4, 2, "host", limit}).empty(),
              limit <= 2 || limit == 6)
        << limit;
}

TEST(DiskProtection, ADefaultClassThatTheOperatorHasChosenStays) {
  auto three = machines_with({2, 2, 2});
  const auto orders = [&](const std::vector<std::string>& names, const std::string& usual) {
    return commands::order_for_code(three, report_with_classes(names, usual)).has_value();
  };
  EXPECT_TRUE(orders({"base"}, "base"));
  EXPECT_TRUE(orders({"base", "disks-4-2"}, "disks-4-2"));
  EXPECT_FALSE(orders({"base", "disks-4-2"}, "base"));
  EXPECT_FALSE(orders({"base", "own"}, "own"));
  EXPECT_FALSE(orders({"base", "machines-4-2"}, "base"));
  EXPECT_FALSE(orders({}, ""));
  three.options.classes.emplace_back().is_default = true;
  EXPECT_FALSE(orders({"base"}, "base"));
}

TEST(DiskProtection, AMachineStopsWithAllItsDisks) {
  commands::cluster_view view;
  commands::node_group code{"the data", "coded", "", {}, 4, 5};
  for (const auto& one : machines_with({2, 2, 2}).nodes) {
    auto& node = view.nodes.emplace_back();
    node.name = one.name;
    for (const auto role : one.roles)
      node.roles.emplace_back(to_string(role));
    if (node.has_role("storage")) code.nodes.push_back(one.name);
  }
  EXPECT_THAT(can_stop(view, {code}, "n1").obstacles, testing::IsEmpty());
  EXPECT_THAT(can_stop(view, {code}, "n1").outages, testing::IsEmpty());
  code.missing["n2-d1"] = "n2-d1 is down";
  EXPECT_THAT(can_stop(view, {code}, "n1").obstacles,
              testing::ElementsAre(testing::HasSubstr("n2-d1 is down")));
  EXPECT_THAT(can_stop(view, {code}, "n2").obstacles, testing::IsEmpty());
  code.needed = 5;
  EXPECT_THAT(can_stop(view, {code}, "n2").outages,
              testing::ElementsAre(testing::HasSubstr("needs the machine n2")));
}

}  // namespace disk_protection_test
