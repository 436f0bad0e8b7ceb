// Partial values, feeds, and the queue grid on a broker.
#include "messages/files/protocol.hpp"
#include "tests/events/fixture.hpp"
#include "tests/trials/cache_checks.hpp"
#include "tests/trials/files/virtual_mount.hpp"

#include <boost/json.hpp>

namespace dunlin::testkit {

/// The record must be too large to travel whole, so only a part can keep it in the cache of n2.
static void expect_merged(event_world& world, const std::string& type, const std::string& key,
                          const std::function<void()>& change) {
  world.time().run_for(1s);
  const auto before = world.look_up("n2", type, key).value();
  ASSERT_GT(before.record->ByteSizeLong(), 4096U);
  change();
  world.time().run_for(1s);
  const auto merged = world.look_up("n2", type, key).value();
  EXPECT_TRUE(merged.from_cache);
  EXPECT_GT(merged.tick, before.tick);
  change_caches wish;
  wish.type = type;
  world.instruct("n2", wish);
  const auto read = world.look_up("n2", type, key).value();
  EXPECT_FALSE(read.from_cache);
  EXPECT_EQ(merged.record->DebugString(), read.record->DebugString());
}

TEST(PartialValues, Q11_NewTagsAreMergedIntoACachedObject) {
  event_world world("[cache.object]\nmode = 'bounded'\n");
  world.s3("PUT", "k", "", std::string(8000, 'x'));
  const auto key = world.look_up("n1", "bucket", "data").value().record->bucket().id() + "k";
  expect_merged(world, "object", key, [&] { world.s3("PUT", "k", "tagging=", one_tag); });
  expect_merged(world, "object", key, [&] { world.s3("DELETE", "k", "tagging="); });
}

TEST(PartialValues, Q11_NewSettingsAreMergedIntoACachedBucket) {
  event_world world;
  world.s3("PUT", "", "cors=",
           "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>" +
               std::string(5000, 'x') + "</AllowedOrigin></CORSRule></CORSConfiguration>");
  expect_merged(world, "bucket", "data", [&] { world.s3("PUT", "", "tagging=", one_tag); });
  expect_merged(world, "bucket", "data", [&] { world.s3("DELETE", "", "tagging="); });
}

TEST(PartialValues, Q11_NewAttributesAreMergedOnlyIntoTheirVersionOfAFile) {
  event_world world("[cache.file]\nmode = 'bounded'\nstaleness_max = '10s'\n");
  const auto id = create_file_bucket(world, "home");
  virtual_mount mount(world, "client");
  auto& client = mount.client;
  const auto file = await_in(world, client.open(await_in(world, client.mount("home")), "f"));
  files::Query item;
  item.set_inode(await_in(world, client.stat(file)).number());
  item.mutable_stat();
  const auto look = [&] {
    world.time().run_for(1s);
    const auto said = world.look_up("n2", "file", id + item.SerializeAsString()).value();
    const auto& inode = dynamic_cast<const files::Reply&>(*said.reply).inode();
    return fmt::format("{} mode {:o} size {}", said.from_cache ? "hit" : "miss", inode.mode(),
                       inode.size());
  };
  const auto change_mode = [&](std::uint32_t mode) {
    auto what = nfs::on(file);
    nfs::write_bitmap(what.add(nfs::op::setattr).fixed(file.state),
                      nfs::bitmap_of({nfs::attr::mode}));
    what.out.u32(4).u32(mode);
    await_in(world, client.call(what));
  };
  look();
  change_mode(0);
  EXPECT_EQ(look(), "hit mode 0 size 0");
  await_in(world, client.write(file, 0, "x"));
  change_mode(0600);
  EXPECT_EQ(look(), "miss mode 600 size 1");
  // Writes are not announced, so the news of the queues must not prolong the entry.
  await_in(world, client.write(file, 1, "x"));
  world.time().run_for(10s);
  EXPECT_EQ(look(), "miss mode 600 size 2");
}

TEST(Feed, Q17_ItNamesChangesWithTicksAndOrdinalsAndNeverAValue) {
  std::vector<boost::json::object> updates, news;
  event_world world("[[feed]]\ntarget = 'hook'\ntypes = 'object'\n");
  enable_versioning(world, "data");
  // Each queue node learns the bucket's name from the first change that passes through it.
  for (int change = 0; change < 30; ++change, world.time().run_for(100ms))
    world.s3("PUT", "first");
  world.time().run_for(2s);
  world.ledger.on_other = [&](const outlets::message& what) {
    EXPECT_EQ(what.topic, "dunlin.cache.object");
    const auto said = boost::json::parse(what.body).as_object();
    (said.contains("updates") ? updates : news).push_back(said);
  };
  const auto tick = std::stoull(
      header_in(world.s3("PUT", "a%20b", "", "private"), "x-amz-version-id"), nullptr, 16);
  world.time().run_for(2s);
  EXPECT_THAT(
      updates,
      ElementsAre(boost::json::parse(fmt::format(
          R"({{"type": "object", "partition": 1, "covered": [[31, 31]], "updates": [{{"tick": {}, "bucket": "data", "key": "a+b"}}]}})",
          tick))));
  ASSERT_FALSE(news.empty());
  EXPECT_EQ(news.back().at("partitions").at(0).at("last"), 31);
  EXPECT_THAT(world.wall_ms() - news.back().at("as_of_ms").as_int64(),
              testing::AllOf(testing::Gt(0), testing::Lt(2000)));
  world.split("data", "m");
  EXPECT_EQ(news.back().at("partitions").as_array().size(), 2U);
  world.targets().faults["hook"] = target_fault::dead;
  EXPECT_THAT(world.troubles(), HasSubstr("cache feed to hook fails"));
}

TEST(Carrier, Q17_BatchesTravelSignedAndWithoutValuesAndSurviveEveryFaultOfTheBroker) {
  outlets::message batch;
  event_world world("[queue]\ncarrier = 'hook'\n[cache.object]\nmode = 'bounded'\n");
  const auto carried = [&](const char* outcome) {
    return world.counted("n2", "dunlin_queue_carried_total", {{"outcome", outcome}});
  };
  world.ledger.on_other = [&](const outlets::message& what) {
    EXPECT_THAT(what.body, testing::Not(HasSubstr("private")));
    if (what.body.find("the-key") != std::string::npos) batch = what;
  };
  for (int step = 0; step <= 6; ++step) {
    world.targets().faults["hook"] = static_cast<target_fault>(step % 6);
    const auto body = fmt::format("private {}", step);
    world.s3("PUT", "the-key", "", body);
    world.time().run_for(1s);
    EXPECT_EQ(world.call("n2", "GET", "/data/the-key").body, body);
    EXPECT_THAT(check_hearing(world, 20s), IsEmpty());
  }
  EXPECT_GT(carried("received"), 0);
  EXPECT_EQ(carried("rejected"), 0);
  boost::replace_all(batch.body, "the-key", "forgery");
  world.targets().open_port()->publish("hook", batch, [](const auto&) {});
  world.time().run_for(15s);
  EXPECT_EQ(carried("rejected"), 1);
  EXPECT_EQ(world.troubles(), "");
}

}  // namespace dunlin::testkit
