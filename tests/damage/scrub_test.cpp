// The scrub and the list of lost objects.
#include "actors/scrub/scrub_schedule.hpp"
#include "messages/damage/desk.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/damage/damage_trial.hpp"
#include "tests/trials/damage/damage_world.hpp"
#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/regions/standby_world.hpp"
#include "tests/trials/role_orders.hpp"

#include <gmock/gmock.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;
using damage::DamageOrder;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct scrub_world : damage_world {
  explicit scrub_world(const std::string& scrub_interval = "28d")
      : damage_world(seeds(1).front(), scrub_interval) {
    std::cout << "DUNLIN_SEED=" << cluster.seed() << "\n";
  }

  std::string put_and_lose(const std::string& bucket, const std::string& key) {
    auto name = put(bucket, key, 100'000);
    erase_pages(name);
    return name;
  }
};

TEST(Scrub, NamesTheLostObjectsOfCopiesCodesStoresVersionsAndFiles) {
  scrub_world world;
  item_names lost;
  for (const std::string bucket : damage_world::buckets) {
    lost.insert(world.put_and_lose(bucket, "dir/lost"));
    world.put(bucket, "whole", 100'000);
  }
  world.put("kept", "dir/lost", 100'000);
  EXPECT_THAT(world.listed(), IsEmpty());

  EXPECT_EQ(world.scrub("coded").progress().objects(), 2U);
  EXPECT_THAT(world.listed(), ElementsAre("coded/dir/lost"));

  const auto all = world.scrub().progress();
  EXPECT_EQ(all.objects(), 11U);
  EXPECT_EQ(all.lost(), 5U);
  EXPECT_EQ(world.listed(), lost);
  EXPECT_EQ(world.facts().lost_objects(), 5U);
  EXPECT_EQ(world.order(DamageOrder::LIST, "home").losses(0).lost_bytes(), 100'000U);
  EXPECT_THAT(world.order(DamageOrder::SCRUB, "absent").refusal(), HasSubstr("no bucket"));
}

TEST(Scrub, FollowsTheLossOfDisksWithoutAnOrder) {
  scrub_world world;
  for (int number = 0; number < 20; ++number)
    world.put(number % 2 == 0 ? "copied" : "coded", std::to_string(number), 70'000);
  for (const auto* name : {"s1", "s2", "s3"})
    world.lose_node(name);
  world.settle();
  world.cluster.time().run_for(15s);
  const auto listed = world.listed();
  EXPECT_GE(listed.size(), 10U);
  EXPECT_EQ(listed, world.unreadable());
}

TEST(Scrub, RunsRegularly) {
  scrub_world world("20s");
  const auto lost = world.put_and_lose("cold", "key");
  world.cluster.time().run_for(30s);
  EXPECT_THAT(world.listed(), ElementsAre(lost));
}

TEST(Scrub, AFailedReadListsItsObjectAtOnce) {
  scrub_world world;
  item_names lost;
  for (const auto* bucket : {"kept", "cold", "home"}) {
    const auto name = *lost.insert(world.put_and_lose(bucket, "dir/read")).first;
    EXPECT_EQ(world.get(name).status, 500);
  }
  lost.insert(world.put_and_lose("home", "mounted"));
  virtual_mount mount(world.cluster, "client");
  const auto root = await_in(world.cluster, mount.client.mount("home"));
  const auto file = await_in(world.cluster, mount.client.look_up(root, "mounted"));
  EXPECT_THROW(await_in(world.cluster, mount.client.read(file, 0, 4096)), files::refusal);
  world.cluster.time().run_for(900ms);
  EXPECT_EQ(world.listed(), lost);
}

TEST(Scrub, ALostSharedPageNamesEveryObjectThatNeedsIt) {
  scrub_world world;
  const auto send = [&](const char* key, const char* query, const http::header& source) {
    const auto reply =
        world.cluster.call(world.cluster.access_nodes().front(), "PUT", key, query, "", {source});
    EXPECT_EQ(reply.status, 200) << reply.body;
  };
  const auto lost = world.put_and_lose("copied", "first");
  send("/copied/second", "", {"x-amz-copy-source", "copied/first"});
  EXPECT_EQ(world.get(lost).status, 500);
  world.cluster.time().run_for(15s);
  EXPECT_THAT(world.listed(), ElementsAre("copied/first", "copied/second"));
  send("/copied/third", "renameObject=", {"x-amz-rename-source", "second"});
  world.cluster.time().run_for(15s);
  EXPECT_THAT(world.listed(), ElementsAre("copied/first", "copied/third"));
}

TEST(Scrub, ASilentNodeIsNoLossAndIsAskedAgain) {
  scrub_world world;
  world.put("copied", "whole", 100'000);
  const auto lost = world.put_and_lose("coded", "lost");
  for (const auto& name : damage_world::stores)
    world.cluster.crash(name);
  EXPECT_EQ(world.scrub().progress().unchecked(), 2U);
  EXPECT_THAT(world.listed(), IsEmpty());
  world.settle();
  world.await("the retry", [&] { return world.listed() == item_names{lost}; });
}

TEST(Scrub, WhatIsDeletedReplacedOrBackLeavesTheList) {
  scrub_world world;
  world.put("cold", "back", 100'000);
  const auto stored = world.cluster.store().objects;
  world.erase_pages("cold/back");
  for (const auto* key : {"deleted", "replaced"})
    world.put_and_lose("copied", key);
  world.scrub();
  ASSERT_EQ(world.facts().lost_objects(), 3U);

  world.cluster.store().objects = stored;
  world.remove("copied/deleted");
  world.put("copied", "replaced", 100'000);
  world.cluster.time().run_for(5s);
  EXPECT_THAT(world.listed(), IsEmpty());
  EXPECT_EQ(world.facts().lost_objects(), 0U);
}

TEST(Scrub, AnAcceptedLossStaysListedAndANewOneCountsAgain) {
  scrub_world world;
  const auto first = world.put_and_lose("copied", "first");
  world.scrub();
  world.order(DamageOrder::ACCEPT);
  world.scrub();
  EXPECT_THAT(world.listed(), ElementsAre(first));
  EXPECT_EQ(world.facts().lost_objects(), 0U);

  world.put_and_lose("copied", "second");
  world.scrub();
  EXPECT_EQ(world.facts().lost_objects(), 1U);
}

TEST(Scrub, AFileKeepsItsEntryThroughARenameAndLosesItWhenTheBytesAreOverwritten) {
  scrub_world world;
  world.put_and_lose("home", "before");
  world.scrub();
  virtual_mount mount(world.cluster, "client");
  mount.client.uid = 0;
  const auto root = await_in(world.cluster, mount.client.mount("home"));
  await_in(world.cluster, mount.client.rename(root, "before", root, "after"));
  world.written["home/after"] = world.written.extract("home/before").mapped();
  world.order(DamageOrder::CHECK);
  EXPECT_THAT(world.listed(), ElementsAre("home/after"));

  world.patch("after", 0, 100'000);
  EXPECT_THAT(world.order(DamageOrder::CHECK).losses(), IsEmpty());
  EXPECT_THAT(world.unreadable(), IsEmpty());
}

TEST(Scrub, AFileIsNotLostIfSeveralWritesCoverItsLostPages) {
  scrub_world world;
  world.put_and_lose("home", "file");
  world.patch("file", 0, 50'000);
  world.scrub();
  EXPECT_THAT(world.listed(), ElementsAre("home/file"));
  world.patch("file", 50'000, 50'000);
  EXPECT_THAT(world.order(DamageOrder::CHECK).losses(), IsEmpty());
  EXPECT_THAT(world.unreadable(), IsEmpty());
}

TEST(Scrub, AnotherNodeContinuesThroughASplitBucketOfManyPages) {
  scrub_world world;
  item_names lost;
  for (int number = 100; number < 400; ++number) {
    const auto name = world.put("copied", std::to_string(number), 17'000);
    if (number % 20 != 0) lost.insert(name);
  }
  for (const auto& name : lost)
    world.erase_pages(name);
  world.split("copied", "380");
  world.cluster.crash(world.order(DamageOrder::SCRUB).scrubs(0).node());
  world.await("the scrub",
              [&] { return world.order(DamageOrder::STATUS).scrubs(0).progress().done(); });
  EXPECT_EQ(world.order(DamageOrder::STATUS).scrubs(0).progress().objects(), 300U);
  EXPECT_EQ(world.listed(), lost);
}

TEST(Scrub, TheObjectsOfANodeAreLostOnlyWhenItIsGivenUp) {
  scrub_world world;
  for (int number = 0; number < 20; ++number)
    world.put("copied", std::to_string(number), 20'000);
  const auto holders = world.cluster.replica_set_nodes(world.cluster.layout().replica_sets(0).id());
  world.cluster.crash(holders[0]);
  world.lose_node(holders[1]);
  world.cluster.time().run_for(20s);
  EXPECT_THAT(world.listed(), IsEmpty());

  v1::LayoutOrder removal;
  removal.set_action(v1::LayoutOrder::REMOVE);
  removal.set_node(holders[0]);
  removal.set_force(true);
  ASSERT_EQ(world.cluster.order("n1", removal).refusal(), "");
  world.await("the list", [&] { return !world.listed().empty(); });
  world.cluster.time().run_for(20s);
  const auto listed = world.listed();
  EXPECT_EQ(listed, world.unreadable());
}

damage::DamageReport ask_about_damage(virtual_cluster& cluster, const node_id& through,
                                      DamageOrder::Action action) {
  DamageOrder order;
  order.set_action(action);
  return wait_for_callback<damage::DamageReport>(cluster, [&](auto done) {
    order_role(cluster, cluster.roles(through).find<damage::desk_actor>("scrub manager"), order,
               damage::DamageReport(), std::function<void(const damage::DamageReport&)>(done));
  });
}

void erase_all_pages(virtual_cluster& cluster, const node_id& name) {
  const auto store = cluster.pages(name);
  for (const auto held = store->pages_after("", 100).value(); const auto& one : held)
    ASSERT_TRUE(store->free(one.page, 1));
}

TEST(Scrub, AStandbyIsCheckedInItsOwnRegion) {
  standby_world world(seeds(1).front());
  world.make_versioned(first_site, "data");
  world.must(first_site, "PUT", "/data/key", std::string(40'000, 'x'));
  world.add_standby("data");
  erase_all_pages(world, "w1");
  for (const auto* node : {"n1", "w1"})
    ASSERT_EQ(ask_about_damage(world, node, DamageOrder::SCRUB).refusal(), "");
  world.time().run_for(5s);
  EXPECT_THAT(ask_about_damage(world, "n1", DamageOrder::LIST).losses(), IsEmpty());
  const auto listed = ask_about_damage(world, "w1", DamageOrder::LIST);
  ASSERT_EQ(listed.losses_size(), 1);
  EXPECT_EQ(listed.losses(0).target().key(), "key");
  EXPECT_TRUE(listed.losses(0).in_standby());
}

TEST(ScrubSchedule, StartsOneForALostNodeAnOpenQuestionOrAnOldResult) {
  damage::Scrub last;
  last.set_started_ms(1000);
  last.set_saved_ms(2000);
  damage::scrub_facts known{.last = &last, .now_ms = 60'000, .interval = 1h, .retry_pause = 30s};
  known.lost_nodes = {"s1"};
  EXPECT_EQ(due_scrub(known), std::nullopt) << "one is running";
  last.mutable_progress()->set_done(true);
  EXPECT_EQ(due_scrub(known), damage::Scrub::DAMAGE);
  last.add_lost_nodes("s1");
  EXPECT_EQ(due_scrub(known), std::nullopt);
  last.mutable_progress()->set_unchecked(1);
  EXPECT_EQ(due_scrub(known), damage::Scrub::RETRY);
  last.mutable_progress()->set_unchecked(0);
  for (const auto now_ms : {4'000'000, -4'000'000}) {
    known.now_ms = now_ms;
    EXPECT_EQ(due_scrub(known), damage::Scrub::SCHEDULE);
  }
  known.interval = 0s;
  EXPECT_EQ(due_scrub(known), std::nullopt);
}

TEST(DamageTrial, TheListIsExact) {
  for (const auto seed : seeds(3))
    EXPECT_THAT(run_damage_trial({.seed = seed}).failures, IsEmpty()) << "seed " << seed;
}

}  // namespace
}  // namespace dunlin::testkit
