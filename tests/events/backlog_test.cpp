// What happens while a target does not take its events.
#include "tests/events/fixture.hpp"
#include "tests/trials/events/event_workload.hpp"

namespace dunlin::testkit {

TEST(Backlog, AFullOneRefusesOnlyMatchingWritesAndDelaysNoOtherTarget) {
  event_world world;
  enable_versioning(world, "data");
  world.notify(notification_rule("tight", "t") + notification_rule("hook", "h"));
  world.targets().faults["tight"] = target_fault::hangs;
  for (int count = 0; count < 20; ++count)
    world.ledger.note_write("/data/t", world.call("n1", "PUT", "/data/t"));
  for (const auto* method : {"PUT", "DELETE"})
    EXPECT_THAT(world.call("n1", method, "/data/t").body, HasSubstr("event target tight is full"));
  world.s3("PUT", "t", "tagging=", one_tag);
  world.s3("PUT", "h");
  EXPECT_THAT(world.troubles(), HasSubstr("100 % full"));
  EXPECT_EQ(world.ledger.events.size(), 1U);
  world.targets().faults.clear();
  EXPECT_THAT(world.ledger.finish("data"), IsEmpty());
  EXPECT_EQ(world.troubles(), "");
}

TEST(Backlog, DropsAreCountedAndAnnouncedExactly) {
  event_world world;
  world.notify(notification_rule("lossy"));
  world.targets().faults["lossy"] = target_fault::dead;
  for (int count = 0; count < 50; ++count)
    world.s3("PUT", std::to_string(count));
  const auto listed = world.desk(events::TargetOrder::LIST).targets(1);
  EXPECT_LT(listed.events(), 10U);
  EXPECT_THAT(listed.last_error(), HasSubstr("is down"));
  world.targets().faults.clear();
  world.ledger.drain();
  std::uint64_t announced = 0;
  for (const auto& [id, count] : world.ledger.dropped)
    announced += count;
  EXPECT_EQ(announced, listed.dropped());
  EXPECT_EQ(announced + world.ledger.events.size(), 50U);
}

TEST(Backlog, ARefusedEventHoldsUpOnlyItsKeyAndOutlivesItsBucket) {
  event_world world;
  world.notify(notification_rule("hook"));
  world.ledger.refused_prefix = "/data/bad";
  for (const auto* method : {"PUT", "DELETE"})
    for (const auto* key : {"bad", "good"})
      world.s3(method, key);
  world.s3("DELETE", "");
  EXPECT_THAT(world.heard(), ElementsAre("good ObjectCreated:Put", "good ObjectRemoved:Delete"));
  world.time().run_for(5min);
  EXPECT_THAT(world.troubles(), HasSubstr("refuses the message"));
  world.ledger.refused_prefix = "none";
  world.ledger.drain();
  EXPECT_THAT(world.heard(), ElementsAre("bad ObjectCreated:Put", "bad ObjectRemoved:Delete"));
}

TEST(Backlog, PurgedEventsAreNotDelivered) {
  event_world world;
  world.notify(notification_rule("hook"));
  world.targets().faults["hook"] = target_fault::dead;
  for (int count = 0; count < 1100; ++count)
    world.s3("PUT", "old");
  EXPECT_EQ(world.desk(events::TargetOrder::PURGE, "hook").purged(), 1100U);
  world.s3("PUT", "new");
  world.time().run_for(2s);
  world.targets().faults.clear();
  world.time().run_for(40s);
  EXPECT_THAT(world.heard(), ElementsAre("new ObjectCreated:Put"));
}

TEST(Backlog, TheEventsOfARemovedTargetStayAndShow) {
  event_world world;
  world.notify(notification_rule("hook"));
  for (const auto& name : world.nodes()) {
    world.crash(name);
    world.set_topology(name, event_world::topology_with(""));
  }
  world.start_all();
  ASSERT_TRUE(world.wait_until_ready(30s));
  world.s3("PUT", "a");
  EXPECT_THAT(world.troubles(), HasSubstr("the topology lacks it"));
  EXPECT_EQ(world.desk(events::TargetOrder::PURGE, "hook").purged(), 1U);
  EXPECT_EQ(world.troubles(), "");
  EXPECT_THAT(world.desk(events::TargetOrder::LIST).targets(), IsEmpty());
}

TEST(Backlog, ItSurvivesASplitAndAMergeInOrder) {
  for (const auto seed : seeds(3)) {
    findings found;
    run_event_scene(seed, found);
    EXPECT_THAT(found.all(), IsEmpty()) << "DUNLIN_SEED=" << seed;
  }
}

}  // namespace dunlin::testkit
