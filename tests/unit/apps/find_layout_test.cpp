/// Which layout rules on a database node: that of its disk, of its old data, or of others (Q1, U1).
#include "apps/assembly/home.hpp"

#include "actors/partition/machine/partition_machine.hpp"
#include "apps/assembly/seed.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/simulation/sim_disk.hpp"
#include "runtime/storage/sqlite_store.hpp"
#include "tests/unit/apps/some_cluster.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

using namespace dunlin;
using assembly::log_life;
using dunlin::testing::add_node;
using dunlin::testing::some_cluster;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

namespace {

constexpr log_life founding{4711, true, true}, founded{4711, true, false};
constexpr log_life replaced{4712, false, true}, older_than_lives{0, false, false};

struct FindLayout : ::testing::Test {
  FindLayout() {
    log::set_sink([this](log::level how, const std::string& line) {
      if (how == log::level::error) errors += line + "\n";
    });
  }
  ~FindLayout() override { log::set_sink(nullptr); }

  result<std::optional<assembly::layout>> find(const log_life& life) {
    storage.crash();  // what was said before is on disk
    return assembly::find_layout(storage, file, "n1", life, {});
  }
  /// The node's first start: it has a founding mark.
  result<std::optional<assembly::layout>> found() { return found(assembly::make_layout(file)); }
  result<std::optional<assembly::layout>> found(const assembly::layout& marked) {
    return assembly::find_layout(storage, file, "n1", founding, marked);
  }
  bool kept() { return storage.exists(assembly::layout_file()).value(); }

  /// The root partition's state as it was before layouts: a map that says nothing of itself.
  void store_old_map() {
    ASSERT_TRUE(storage.make_folder("partitions/0"));
    auto store = sqlite_store::open(storage, "partitions/0/state.sqlite").value();
    v1::CommandBatch batch;
    auto& seed = *batch.add_commands()->mutable_seed_cluster();
    seed = assembly::make_seed(file, {"KEY", "secret"});
    seed.mutable_map()->clear_root_nodes();
    seed.mutable_map()->clear_database_nodes();
    seed.mutable_map()->set_balance("trigger = 1.1");
    std::vector<v1::CommandReply> replies;
    partition_machine{*store, 0, 0, 0}.apply(1, 1, batch, replies);
    ASSERT_EQ(replies.at(0).status(), v1::CommandReply::OK);
    store->commit();
    store->checkpoint();
  }

  simulation::sim_disk storage{1};
  topology::cluster file = some_cluster();
  std::string errors;
};

std::string text(const assembly::layout& of) { return of.SerializeAsString(); }

}  // namespace

TEST_F(FindLayout, AClusterIsFoundedAsItsFileSays) {
  EXPECT_EQ(text(found().value().value()), text(assembly::make_layout(file)));
  EXPECT_TRUE(kept());
}

TEST_F(FindLayout, UntilSomethingIsStoredANewMarkRules) {
  ASSERT_TRUE(found());
  file.options.partitions = 5;
  EXPECT_EQ(find(founding).error(), ec::refused);
  EXPECT_EQ(found().value()->partitions_size(), 5);
  EXPECT_EQ(find(founded).value()->partitions_size(), 5);
}

// A node that votes on nothing logs nothing, for ever.
TEST_F(FindLayout, ANodeThatHoldsNothingYetDoesNotTakeItsLayoutFromALaterFile) {
  const auto first = found().value().value();
  std::reverse(file.nodes.begin(), file.nodes.end());
  ASSERT_NE(text(assembly::make_layout(file)), text(first));
  EXPECT_EQ(text(find(founding).value().value()), text(first));
}

TEST_F(FindLayout, AMarkSaysWhatIsFoundedNotTheFileOfTheFirstStart) {
  const auto marked = assembly::make_layout(file);
  std::reverse(file.nodes.begin(), file.nodes.end());
  EXPECT_EQ(text(found(marked).value().value()), text(marked));
  ASSERT_TRUE(storage.remove(assembly::layout_file()));
  file.options.partitions = 5;
  EXPECT_EQ(found(marked).error(), ec::refused);
  EXPECT_THAT(errors, AllOf(HasSubstr("metadata.partitions is 5"), HasSubstr("dunlin init")));
}

TEST_F(FindLayout, AFileThatSaysOtherwiseThanTheDataIsRefusedWithEachReason) {
  ASSERT_TRUE(found());
  file.options.partitions = 5;
  file.options.replica_sets = 99;
  EXPECT_EQ(find(founded).error(), ec::refused);
  EXPECT_THAT(errors,
              AllOf(HasSubstr("metadata.partitions is 5"), HasSubstr("replica_sets is 99")));
  file = some_cluster();
  file.nodes[1].rack = "moved";
  EXPECT_TRUE(find(founded).value());
}

TEST_F(FindLayout, AReplacedDiskDoesNotBelieveTheFileButAsksOthers) {
  const auto found = find(replaced);
  ASSERT_TRUE(found);
  EXPECT_FALSE(*found);
  EXPECT_FALSE(kept());
}

TEST_F(FindLayout, WhatOthersSayIsKeptWithoutTheSettingsOfTheDay) {
  auto heard = assembly::make_layout(file);
  heard.set_tick(17);
  heard.set_balance("trigger = 1.1");
  heard.set_balance_version(3);
  EXPECT_THAT(assembly::adopt_layout(storage, file, heard).value(), IsEmpty());
  EXPECT_EQ(text(find(replaced).value().value()), text(assembly::make_layout(file)));
}

TEST_F(FindLayout, WhatOthersSayIsNotKeptIfTheFileSaysOtherwise) {
  auto heard = assembly::make_layout(file);
  file.options.replica_sets = 9;
  EXPECT_THAT(assembly::adopt_layout(storage, file, heard).value(),
              ElementsAre(HasSubstr("objects.replica_sets is 9")));
  EXPECT_FALSE(kept());
}

TEST_F(FindLayout, ADamagedOneStopsTheNodeAndSaysWhatToDo) {
  ASSERT_TRUE(found());
  storage.flip_bit(assembly::layout_file(), 40, 3);
  EXPECT_EQ(find(founded).error(), ec::damaged);
  EXPECT_THAT(errors, AllOf(HasSubstr(assembly::layout_file()), HasSubstr("remove")));
}

TEST_F(FindLayout, OneThatWasRemovedIsAskedForAgain) {
  ASSERT_TRUE(found());
  ASSERT_TRUE(storage.remove(assembly::layout_file()));
  ASSERT_TRUE(storage.sync_folder("node"));
  const auto found = find(founded);
  ASSERT_TRUE(found);
  EXPECT_FALSE(*found);
}

// ---- data from before layouts were kept ----

// The leader of the root partition adds to its old map who votes there.
TEST_F(FindLayout, AReplacedDiskTakesAnOldMapThoughTheFilePlacesOtherwiseByNow) {
  auto heard = assembly::make_layout(file);
  const auto founded_so = heard;
  heard.clear_database_nodes();
  add_node(file, "s1", {topology::role::storage});
  EXPECT_THAT(assembly::adopt_layout(storage, file, heard).value(), IsEmpty());
  EXPECT_EQ(text(find(replaced).value().value()), text(founded_so));
}

TEST_F(FindLayout, OldDataTakesItFromTheFileOnceAndThenItRules) {
  EXPECT_EQ(text(find(older_than_lives).value().value()), text(assembly::make_layout(file)));
  EXPECT_TRUE(kept());
  file.options.partitions = 5;
  EXPECT_EQ(find(older_than_lives).error(), ec::refused);
  EXPECT_THAT(errors, HasSubstr("metadata.partitions is 5"));
}

TEST_F(FindLayout, OldDataThatHasAMapOnlyTakesAFileThatPlacesAllAsItDoes) {
  store_old_map();
  const auto right = file;
  add_node(file, "s1", {topology::role::storage});
  EXPECT_EQ(find(older_than_lives).error(), ec::refused);
  EXPECT_THAT(errors, HasSubstr("start once with the nodes, racks and node order"));
  EXPECT_FALSE(kept());
  file = right;
  EXPECT_EQ(text(find(older_than_lives).value().value()), text(assembly::make_layout(file)));
  add_node(file, "s1", {topology::role::storage});
  EXPECT_TRUE(find(older_than_lives).value()) << "from now on nodes may be added";
}

TEST_F(FindLayout, OldDataWithoutTheRootPartitionAsksOthers) {
  file.options.partition_replicas = 1;
  const auto root = file.partition_nodes(0).front();
  const auto other = root == "n1" ? "n2" : "n1";
  const auto found = assembly::find_layout(storage, file, other, older_than_lives, {});
  ASSERT_TRUE(found);
  EXPECT_FALSE(*found);
  EXPECT_TRUE(assembly::find_layout(storage, file, root, older_than_lives, {}).value());
}
