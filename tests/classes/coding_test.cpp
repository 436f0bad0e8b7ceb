#include "runtime/extents/page_store.hpp"
#include "tests/classes/fixture.hpp"
#include "tests/trials/classes/class_scenes.hpp"
#include "tests/trials/layout_check.hpp"

namespace dunlin::testkit {
namespace {

v1::LayoutOrder about_node(v1::LayoutOrder::Action action, const node_id& name) {
  v1::LayoutOrder order;
  order.set_action(action);
  order.set_node(name);
  return order;
}

TEST(Coding, EachScenePasses) {
  for (std::uint64_t scene = 0; scene < class_scenes; ++scene) {
    findings found;
    run_class_scene(seeds(1).front() + scene, found);
    EXPECT_THAT(found.all(), IsEmpty()) << "seed " << seeds(1).front() + scene;
  }
}

TEST(Coding, F3AnyTwoNodesMayLoseTheirDisks) {
  test_world world;
  world.use(four_and_two());
  for (const auto size : {20'000, 65'536, 65'537, 300'001})
    world.put(std::to_string(size), size);
  for (int first = 1; first <= 6; ++first)
    for (int second = first + 1; second <= 6; ++second) {
      for (const auto number : {first, second})
        world.cluster.replace_disk(fmt::format("s{}", number));
      ASSERT_THAT(world.unreadable(), IsEmpty());
      ASSERT_EQ(world.s3("GET", "300001", "", "", {{"Range", "bytes=65000-99999"}}).body,
                world.written["300001"].substr(65'000, 35'000));
      world.cluster.start_all();
      world.await("repair", [&] { return check_class_pages(world.cluster, 2).empty(); });
    }
}

TEST(Coding, AThirdLossIsNamedUntilTheObjectIsDeleted) {
  test_world world;
  world.use(four_and_two());
  world.put("precious", 100'000);
  for (const auto* name : {"s1", "s2", "s3"})
    world.cluster.replace_disk(name);
  world.cluster.time().run_for(5s);
  EXPECT_EQ(world.s3("GET", "precious").status, 503);
  EXPECT_THAT(world.troubles(), HasSubstr("class coded cannot be read without s1, s2, s3"));
  EXPECT_EQ(world.order(class_order(ClassOrder::SHOW, "data")).shares(0).unreadable_bytes(),
            100'000U);
  world.cluster.start_all();
  world.cluster.time().run_for(15s);
  EXPECT_THAT(world.s3("GET", "precious").body, HasSubstr("Too few intact copies or fragments"));
  const auto lost = [&] {
    const auto status = world.cluster.status("a1");  // it lists the replicas as they have answered
    std::uint64_t count = 0;
    for (const auto& one : status.replicas())
      count += one.facts().lost_objects();
    return count;
  };
  EXPECT_EQ(lost(), 1U);
  world.s3("DELETE", "precious");
  world.await("calm", [&] { return lost() == 0 && world.troubles().empty(); });
}

TEST(Coding, AStripeWithoutAnyIntactFragmentCountsAsUnrepairable) {
  test_world world;
  world.use(four_and_two());
  world.put("rotten", 65'536);
  world.cluster.time().run_for(5s);
  const auto holders =
      classes::nodes_of(world.cluster.layout(), read_ledger(world.cluster).named.begin()->first);
  for (const auto& name : holders)
    for (auto& disk = world.cluster.disk(name); const auto& file : disk.durable_files("extents"))
      if (file.first.ends_with(".extent")) disk.flip_bit(file.first, 10'000, 0);
  ASSERT_NE(world.s3("GET", "rotten").status, 200);
  world.cluster.time().run_for(30s);
  for (const auto& name : holders) {
    const auto pages = world.cluster.status(name).storage();
    EXPECT_EQ(pages.lacking(), 1U) << name;
    EXPECT_EQ(pages.unrepairable(), 1U) << name;
  }
}

TEST(Coding, SmallObjectsAndWritesWithoutARackAreCopied) {
  test_world world;
  world.order(four_and_two());
  world.order(moving_to("data", "coded", "page_bytes: 65536"));
  world.cluster.time().run_for(3s);
  world.put("tiny", 100);
  world.put("small", 65'535);
  world.put("large", 65'536);
  world.cluster.crash("s1");
  world.cluster.crash("s4");
  world.put("meanwhile", 100'000);
  world.cluster.time().run_for(10s);
  EXPECT_EQ(world.stored(),
            (shares{{"with the metadata", 100}, {"3 copies", 165'535}, {"4+2", 65'536}}));
  world.cluster.start_all();
  world.await_recoded();
  EXPECT_EQ(world.stored()["4+2"], 165'536U);
  EXPECT_THAT(world.unreadable(), IsEmpty());
}

TEST(Coding, APausedNodeDoesNotHoldUpARead) {
  test_world world;
  world.use(four_and_two());
  world.put("key", 1'000'000);
  world.cluster.pause(classes::nodes_of(world.cluster.layout(),
                                        read_ledger(world.cluster).named.begin()->first)[0]);
  const auto began = world.cluster.time().now();
  EXPECT_THAT(world.unreadable(), IsEmpty());
  EXPECT_LT(world.cluster.time().now() - began, 500ms);
}

TEST(Coding, F2RacksHoldWhileColumnsMove) {
  test_world world({.racks = "12312314"});
  world.use(four_and_two());
  for (int i = 0; i < 8; ++i)
    world.put(std::to_string(i), 70'000);
  ASSERT_EQ(world.cluster.order("a1", about_node(v1::LayoutOrder::DRAIN, "s1")).refusal(), "");
  world.cluster.crash("s2");
  ASSERT_EQ(world.cluster.order("a1", about_node(v1::LayoutOrder::REMOVE, "s2")).refusal(), "");
  EXPECT_THAT(world.cluster.order("a1", about_node(v1::LayoutOrder::DRAIN, "s3")).refusal(),
              HasSubstr("lacks 1"));
  world.await("the moves", [&] {
    EXPECT_THAT(check_domains(world.cluster.layout()), IsEmpty());
    return world.cluster.order("a1", {}).sets_to_move() == 0;
  });
  world.cluster.crash("s1");
  EXPECT_THAT(check_class_pages(world.cluster, 2), IsEmpty());
}

TEST(Coding, FilesChangeClassWhileTheyAreOpen) {
  test_world world;
  world.order(four_and_two());
  create_file_bucket(world.cluster, "home");
  const auto bytes = world.random_bytes(300'000);
  ASSERT_EQ(world.cluster.call("a1", "PUT", "/home/file", "", bytes).status, 200);
  virtual_mount mount(world.cluster, "client");
  const auto root = await_in(world.cluster, mount.client.mount("home"));
  const auto file =
      await_in(world.cluster, mount.client.open(root, "file", {.access = files::share_read}));
  EXPECT_EQ(await_in(world.cluster, mount.client.read(file, 0, bytes.size())), bytes);
  world.order(moving_to("home", "coded"));
  world.await_recoded("home");
  EXPECT_THAT(check_collected(world.cluster, 20s), IsEmpty());
  world.cluster.crash("s1");
  world.cluster.crash("s2");
  EXPECT_EQ(await_in(world.cluster, mount.client.read(file, 0, bytes.size())), bytes);
  EXPECT_EQ(world.stored("home"), (shares{{"4+2", 300'000}}));
}

TEST(Coding, AConvertedBucketGivesItsBorrowedPagesBack) {
  test_world world;
  // Several files lie in one shard, and each has a lender of its own.
  for (auto i = 0; i < 40; ++i)
    world.put(fmt::format("key-{}", i), 20'000);
  // These borrow their pages already, and one lender is gone.
  for (const auto& [from, to] :
       {std::pair("key-0", "copy"), {"copy", "second"}, {"key-1", "third"}}) {
    ASSERT_EQ(
        world.s3("PUT", to, "", "", {{"x-amz-copy-source", std::string("data/") + from}}).status,
        200);
    world.written[to] = world.written.at(from);
  }
  world.s3("DELETE", "key-0");
  world.written.erase("key-0");
  world.order(four_and_two());
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CONVERT);
  order.set_bucket("data");
  do {
    const auto report = order_bucket(world.cluster, "a1", order);
    ASSERT_EQ(report.refusal(), "");
    order.set_after(report.next());
  } while (!order.after().empty());
  world.use(four_and_two());
  EXPECT_THAT(check_collected(world.cluster, 120s), IsEmpty());
  EXPECT_THAT(world.unreadable(), IsEmpty());
}

}  // namespace
}  // namespace dunlin::testkit
