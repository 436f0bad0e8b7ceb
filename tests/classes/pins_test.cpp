// The metadata of a bucket follow the labels of its class (F17).
#include "messages/classes/pins.hpp"
#include "tests/classes/fixture.hpp"

namespace dunlin::testkit {
namespace {

/// The metadata have one copy. Of the database nodes, a1 has no labels.
class PinnedBucket : public testing::Test {
protected:
  static class_layout layout() {
    class_layout made{.racks = "123"};
    for (const auto number : {1, 2})
      made.more += class_world::node_table(fmt::format("e{}", number),
                                           "'database', 'storage', 'queue'", 20 + number) +
                   "zone = 'east'\n";
    made.more += class_world::node_table("c1", "'storage'", 23) + "labels = ['cold']\n";
    return made;
  }

  void SetUp() override { world.order(adding_class("east", "copies: 2 labels: 'zone=east'")); }

  classes::ClassReport::Pinning pinning() {
    return order_class(world.cluster, class_order(classes::ClassOrder::SHOW, "data")).pinning();
  }
  void await_pinned() {
    world.await("the pin", [&] {
      return pinning() == classes::ClassReport::PINNED && !world.cluster.layout().has_handover();
    });
  }
  v1::PartitionRecord pinned_partition() {
    const auto map = world.cluster.layout();
    return *maps::owner(map, spot::of(map.classes().voters(0).bucket_id()));
  }
  std::string refusal_of(v1::LayoutOrder order) {
    return world.cluster.order("a1", order).refusal();
  }

  test_world world{layout()};
};

TEST_F(PinnedBucket, F17ItsRowsMoveToPartitionsOfItsOwnAndStayThere) {
  world.put("small", 100);
  world.put("large", 30'000);
  world.order(moving_to("data", "east"));
  await_pinned();
  const auto own = pinned_partition();
  EXPECT_EQ(own.first_hash(), own.last_hash());
  EXPECT_THAT(own.nodes(), testing::ElementsAre(testing::StartsWith("e")));
  EXPECT_THAT(world.unreadable(), IsEmpty());
  const auto id = world.cluster.layout().classes().voters(0).bucket_id();
  EXPECT_TRUE(classes::shows_pinned_key(world.cluster.layout(), spot::of(id, "patient-75")));
  EXPECT_FALSE(classes::shows_pinned_key(world.cluster.layout(), spot::of(id, "/80")));
  world.await("the root partition has followed",
              [&] { return world.cluster.partition_nodes(0).front().starts_with('e'); });

  v1::LayoutOrder merge;
  merge.set_action(v1::LayoutOrder::MERGE);
  merge.set_partition(own.id());
  EXPECT_THAT(refusal_of(merge), HasSubstr("the pinned bucket data"));
  EXPECT_THAT(world.refusal(moving_to("data", "east", "metadata_copies: 3")),
              HasSubstr("3 database nodes with zone=east"));

  world.order(moving_to("data", "base"));
  EXPECT_EQ(pinning(), classes::ClassReport::NO_LABELS);
  EXPECT_EQ(refusal_of(merge), "");
}

TEST_F(PinnedBucket, F17TheDefaultClassPinsAllPartitionsWithoutASplit) {
  world.put("small", 100);
  world.order(class_order(classes::ClassOrder::MAKE_DEFAULT, "east"));
  await_pinned();
  const auto map = world.cluster.layout();
  EXPECT_EQ(map.partitions_size(), static_cast<int>(map.founded_partitions()));
  for (const auto& one : map.partitions())
    EXPECT_THAT(one.nodes(), testing::ElementsAre(testing::StartsWith("e")));
  EXPECT_THAT(world.unreadable(), IsEmpty());

  auto with_more_voters = map;
  with_more_voters.mutable_classes()->set_raised_voters(3);
  EXPECT_THAT(classes::default_pin(with_more_voters), testing::ElementsAre("zone=east"));
}

TEST_F(PinnedBucket, LabelsThatOnlyStorageNodesHaveAreReportedAndSplitNothing) {
  world.order(adding_class("cold", "copies: 1 labels: 'cold'"));
  world.order(moving_to("data", "cold"));
  world.await_recoded();
  EXPECT_EQ(pinning(), classes::ClassReport::TOO_FEW_NODES);
  EXPECT_THAT(world.cluster.layout().classes().voters(), IsEmpty());
}

TEST_F(PinnedBucket, ThePinEndsWithItsBucket) {
  world.order(moving_to("data", "east"));
  await_pinned();
  ASSERT_EQ(world.s3("DELETE", "").status, 204);
  world.cluster.time().run_for(130s);
  EXPECT_THAT(world.cluster.layout().classes().voters(), IsEmpty());
}

}  // namespace
}  // namespace dunlin::testkit
