/// What a topology file may say of a cluster that holds data, and what it may not (Q1, U1).
#include "apps/assembly/layout.hpp"

#include "tests/unit/apps/some_cluster.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

using namespace dunlin;
using dunlin::testing::add_node;
using dunlin::testing::some_cluster;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;
using topology::role;

namespace {

topology::cluster with_s1() {
  auto made = some_cluster();
  add_node(made, "s1", {role::storage});
  return made;
}

void remove_node(topology::cluster& from, const node_id& name) {
  std::erase_if(from.nodes, [&](const topology::node& node) { return node.name == name; });
}

/// What is told after `edit` of the file that founded the cluster.
template <class Edit>
std::vector<std::string> told_after(topology::cluster founding, Edit edit) {
  const auto founded = assembly::make_layout(founding);
  edit(founding);
  return assembly::misfits(founding, founded);
}

template <class Edit>
std::vector<std::string> told_after(Edit edit) {
  return told_after(some_cluster(), edit);
}

auto stays(const std::string& key, int says, int founded) {
  return AllOf(HasSubstr(key + " is " + std::to_string(says)),
               HasSubstr("founded with " + std::to_string(founded)),
               HasSubstr("put " + std::to_string(founded) + " back"));
}

}  // namespace

TEST(Layout, TheFileThatFoundedTheClusterFits) {
  EXPECT_THAT(told_after(with_s1(), [](auto&) {}), IsEmpty());
}

// ---- what was decided when the cluster was founded ----

TEST(Layout, EachNumberThatPlacesDataStaysAndIsNamed) {
  EXPECT_THAT(told_after([](auto& file) { file.options.partitions = 5; }),
              ElementsAre(stays("metadata.partitions", 5, 3)));
  EXPECT_THAT(told_after([](auto& file) { file.options.partition_replicas = 1; }),
              ElementsAre(stays("metadata.replicas", 1, 3)));
  EXPECT_THAT(told_after([](auto& file) { file.options.replica_sets = 9; }),
              ElementsAre(stays("objects.replica_sets", 9, 8)));
  EXPECT_THAT(told_after([](auto& file) { file.options.object_replicas = 2; }),
              ElementsAre(stays("objects.replicas", 2, 3)));
  EXPECT_THAT(told_after([](auto& file) { file.options.write_quorum = 3; }),
              ElementsAre(stays("objects.write_quorum", 3, 2)));
}

TEST(Layout, TheDataOfAnotherClusterIsNotTaken) {
  EXPECT_THAT(told_after([](auto& file) { file.options.name = "other"; }),
              ElementsAre(AllOf(HasSubstr("cluster.name is 'other'"), HasSubstr("'test'"))));
}

TEST(Layout, AMissingNodeIsNamedWithEachThingItHolds) {
  EXPECT_THAT(told_after([](auto& file) { remove_node(file, "n3"); }),
              UnorderedElementsAre(
                  AllOf(HasSubstr("node n3 is missing"), HasSubstr("votes"), HasSubstr("back")),
                  AllOf(HasSubstr("node n3 is missing"), HasSubstr("copies"), HasSubstr("back"))));
  EXPECT_THAT(told_after(with_s1(), [](auto& file) { remove_node(file, "s1"); }),
              ElementsAre(AllOf(HasSubstr("node s1 is missing"), HasSubstr("copies"))));
}

TEST(Layout, ARoleThatHoldsDataIsNotTakenAway) {
  EXPECT_THAT(told_after([](auto& file) { file.nodes[1].roles.erase(role::database); }),
              ElementsAre(AllOf(HasSubstr("node n2"), HasSubstr("role database"))));
  EXPECT_THAT(told_after([](auto& file) { file.nodes[1].roles.erase(role::storage); }),
              ElementsAre(AllOf(HasSubstr("node n2"), HasSubstr("role storage"))));
}

TEST(Layout, AVoterIsNotRenamedButDatabaseNodesMayComeNew) {
  EXPECT_THAT(told_after([](auto& file) { file.nodes[2].name = "n9"; }),
              UnorderedElementsAre(HasSubstr("n3 is missing, but it votes"),
                                   HasSubstr("n3 is missing, but it holds")));
  EXPECT_THAT(told_after([](auto& file) { add_node(file, "n9", {role::database}); }),
              ElementsAre());
  EXPECT_THAT(told_after(with_s1(), [](auto& file) { file.nodes[3].roles.insert(role::database); }),
              ElementsAre());
}

// ---- what may change ----

TEST(Layout, AddressesRacksAndSettingsMayChange) {
  EXPECT_THAT(told_after([](auto& file) {
                for (auto& node : file.nodes) {
                  node.control.port += 1000;
                  node.bulk.host = "10.0.0.1";
                  node.admin.port += 1000;
                  node.rack = "of-" + node.name;
                  node.folder = "/elsewhere";
                }
                file.options.requests_max = 7;
                file.options.page_bytes = 1u << 18;
                file.options.election *= 2;
              }),
              IsEmpty());
}

TEST(Layout, NodesMayStandInAnotherOrder) {
  EXPECT_THAT(
      told_after(with_s1(), [](auto& file) { std::reverse(file.nodes.begin(), file.nodes.end()); }),
      IsEmpty());
}

TEST(Layout, NodesThatVoteOnNothingMayComeAndGo) {
  auto grown = some_cluster();
  for (const auto which : {role::access, role::balancer, role::queue, role::storage})
    add_node(grown, "new-" + std::string(to_string(which)), {which});
  EXPECT_THAT(assembly::misfits(grown, assembly::make_layout(some_cluster())), IsEmpty());
  auto founding = some_cluster();
  for (const auto which : {role::access, role::balancer, role::queue})
    add_node(founding, "old-" + std::string(to_string(which)), {which});
  EXPECT_THAT(assembly::misfits(some_cluster(), assembly::make_layout(founding)), IsEmpty());
}

TEST(Layout, RolesThatHoldNoDataMayChange) {
  EXPECT_THAT(told_after([](auto& file) {
                file.nodes[0].roles.erase(role::access);
                file.nodes[1].roles.insert({role::queue, role::balancer});
              }),
              IsEmpty());
}

TEST(Layout, SaysWhoVotesOnEachPartition) {
  const auto file = with_s1();
  const auto founded = assembly::make_layout(file);
  for (partition_id id = 0; id <= file.options.partitions; ++id)
    EXPECT_EQ(assembly::voters_of(founded, id), file.partition_nodes(id)) << id;
  EXPECT_THAT(assembly::voters_of(founded, file.options.partitions + 1), IsEmpty());
}

// ---- maps from before layouts were kept ----

static assembly::layout older(const topology::cluster& founding) {
  auto stored = assembly::make_layout(founding);
  stored.clear_root_nodes();
  stored.clear_database_nodes();
  return stored;
}

TEST(Layout, AnOlderMapIsCompletedByAFileThatPlacesAllAsItDoes) {
  const auto whole = assembly::completed(older(with_s1()), with_s1());
  ASSERT_TRUE(whole);
  EXPECT_EQ(whole->SerializeAsString(), assembly::make_layout(with_s1()).SerializeAsString());
}

TEST(Layout, AnOlderMapIsNotCompletedByAFileThatPlacesOtherwise) {
  EXPECT_FALSE(assembly::completed(older(some_cluster()), with_s1()));
  auto renamed = some_cluster();
  renamed.nodes[1].name = "n9";
  EXPECT_FALSE(assembly::completed(older(some_cluster()), renamed));
  auto fewer = some_cluster();
  fewer.options.partitions = 2;
  EXPECT_FALSE(assembly::completed(older(some_cluster()), fewer));
}

TEST(Layout, AWholeMapIsBelievedMoreThanTheFile) {
  const auto founded = assembly::make_layout(some_cluster());
  const auto whole = assembly::completed(founded, with_s1());
  ASSERT_TRUE(whole);
  EXPECT_EQ(whole->SerializeAsString(), founded.SerializeAsString());
}
