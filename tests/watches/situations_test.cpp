// A cache keeps its bound while its bucket is changed in ways other than by plain writes.
#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/tenants/tenant_world.hpp"
#include "tests/trials/watches/watch_workload.hpp"

#include <gmock/gmock.h>

#include <boost/json/parse.hpp>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::IsEmpty;

class WatchedBucket : public testing::Test {
protected:
  WatchedBucket() {
    world.must(first_site, "PUT", "/data");
    world.time().run_for(2s);
  }

  void open(const node_id& node = "n1", const std::optional<credentials>& keys = {}) {
    cache.emplace(world, writes, virtual_cache::options{{bucket, "", 2s}, {node}, false, keys});
    cache->read_for(3s, {"k"});
    ASSERT_TRUE(cache->count().is_proven) << cache->count().last_error;
  }
  void write(const write_ledger::value& value, const node_id& node = "n1") {
    judged_write(world, writes, node, bucket, "k", value);
  }
  /// For a change that the test has just made in another way.
  void note(const write_ledger::value& value) {
    writes.acknowledge("k", writes.begin("k", value, world.time().now()), world.time().now());
  }
  void expect_to_see(const write_ledger::value& value, std::chrono::seconds within = 3s) {
    cache->read_for(within, {"k"});
    EXPECT_EQ(cache->seen().at("k"), value);
    EXPECT_THAT(cache->stale_reads(), IsEmpty());
  }

  write_ledger writes;
  tenant_world world{1};
  std::string bucket = "data";
  std::optional<virtual_cache> cache;
};

TEST_F(WatchedBucket, U12_VersionsThatComeBackAndDeleteMarkersAreHeard) {
  world.make_versioned(first_site, bucket);
  write("one");
  const auto two = world.must(first_site, "PUT", "/data/k", "two");
  note("two");
  open();
  world.must(first_site, "DELETE", "/data/k?versionId=" + header_of(two, "x-amz-version-id"));
  note("one");
  expect_to_see("one");
  write({});
  expect_to_see({});
  EXPECT_EQ(cache->count().resets, 1U);
}

TEST_F(WatchedBucket, U12_AnObjectThatExpiresIsHeard) {
  write("one");
  open();
  v1::Command removal;  // as the expirer sends it
  removal.mutable_cause()->set_operation(v1::Cause::LIFECYCLE);
  removal.mutable_remove_versions()->set_bucket_id(world.id_of(bucket));
  removal.mutable_remove_versions()->add_all()->set_key("k");
  world.execute("n1", 1, removal, [](const auto&) {});
  world.time().run_for(100ms);
  note({});
  expect_to_see({});
}

TEST_F(WatchedBucket, U12_ACacheGoesOnAfterAConversionToFiles) {
  open();
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CONVERT);
  order.set_bucket(bucket);
  while (!order_bucket(world, "n1", order).next().empty())
    cache->read_for(100ms, {"k"});
  write("a file");
  expect_to_see("a file");
  write("edited");
  expect_to_see("edited");
  EXPECT_TRUE(cache->count().is_proven) << cache->count().last_error;
}

TEST_F(WatchedBucket, U12_AConsistentReadConfirmsTheBucketOnlyDuringAConversion) {
  write("one");
  const auto bucket_queries_of_a_read = [this](const std::string& is_consistent) {
    const auto count = [this] {
      return world.counted("n1", "dunlin_s3_database_queries_total", {{"type", "bucket"}});
    };
    world.time().run_for(500ms);
    world.must(first_site, "GET", "/data/k");
    const auto before = count();
    world.must(first_site, "GET", "/data/k", "", {{"x-dunlin-consistent-read", is_consistent}});
    return count() - before;
  };
  EXPECT_EQ(bucket_queries_of_a_read("true"), 0);
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CONVERT);
  order.set_bucket(bucket);
  ASSERT_NE(order_bucket(world, "n1", order).next(), "");
  EXPECT_EQ(bucket_queries_of_a_read("false"), 0);
  EXPECT_EQ(bucket_queries_of_a_read("true"), 1);
}

TEST_F(WatchedBucket, U12_ACacheFollowsItsBucketToTheStandbyAndBack) {
  write("east");
  world.add_standby(bucket);
  open();
  world.must(first_site, standby_order(ReplicationOrder::SWITCH, bucket));
  write("west", "w1");
  expect_to_see("west", 6s);
  EXPECT_TRUE(cache->count().is_proven);
  world.await_shipped(second_site);
  world.must(second_site, standby_order(ReplicationOrder::SWITCH, bucket));
  write("east again");
  expect_to_see("east again", 6s);
  EXPECT_TRUE(cache->count().is_proven);
}

TEST_F(WatchedBucket, U12_ALostRegionThatReturnsProvesNothingAfterAFailover) {
  write("east");
  world.add_standby(bucket);
  open();
  world.lose(first_site);
  world.must(second_site, standby_order(ReplicationOrder::PROMOTE, bucket));
  write("west", "w1");
  world.cut_apart();
  world.start("n1");
  cache->read_for(20s, {"k"});
  EXPECT_FALSE(cache->count().is_proven);
  EXPECT_THAT(cache->stale_reads(), IsEmpty());
}

TEST_F(WatchedBucket, OnlyAFewWatchesAreForwardedToAnotherRegion) {
  const auto first = world.must(second_site, "GET", "/data?watch=").body;
  const auto token = std::string(boost::json::parse(first).at("token").as_string());
  std::map<int, int> statuses;
  for (int count = 0; count < 40; ++count) {
    world.send("w1", "GET", "/data", "after=" + token + "&wait-ms=3000&watch=", "",
               [&](const auto& said) { ++statuses[said.status]; });
    world.time().run_for(10ms);
  }
  EXPECT_EQ(world.shown("n1", "dunlin_watch_waiting_requests"), 32);
  EXPECT_EQ(world.s3(second_site, "PUT", "/data/k").status, 200);
  world.time().run_for(10s);
  EXPECT_EQ(statuses[200] + statuses[503], 40);
}

TEST_F(WatchedBucket, U12_ARevokedKeyGetsNoProofAndThenNoValue) {
  const auto one = world.add_customer("one");
  world.allow_alice(one, false);
  bucket = one.bucket;
  open("n1", one.alice);
  world.must_iam(one.root, "DeleteAccessKey",
                 {{"UserName", "alice"}, {"AccessKeyId", one.alice.access_key}});
  cache->read_for(4s, {"k"});
  const auto before = cache->count();
  cache->read_for(1s, {"k"});
  EXPECT_EQ(cache->count().hits, before.hits);
  EXPECT_THAT(before.last_error, HasSubstr("InvalidAccessKeyId"));
}

TEST_F(WatchedBucket, WaitingWatchesLeaveATenantsShare) {
  const auto one = world.add_customer("one"), two = world.add_customer("two");
  std::deque<virtual_cache> many;
  for (int count = 0; count < 40; ++count) {
    many.emplace_back(world, writes,
                      virtual_cache::options{{one.bucket, "", 10s}, {"n1"}, false, one.root});
    world.time().run_for(5ms);
  }
  world.time().run_for(500ms);
  world.must_as(two.root, "GET", "/" + two.bucket + "/data");
  const auto began = world.time().now();
  world.must_as(one.root, "GET", "/" + one.bucket + "/data");
  EXPECT_LT(world.time().now() - began, 50ms);
  EXPECT_EQ(world.shown("n1", "dunlin_watch_waiting_requests"), 40);
}

TEST(WatchScenes, U12_EachKeepsTheBound) {
  for (std::uint64_t seed = 8; seed < 12; ++seed) {
    findings found;
    run_watch_scene(seed, found);
    EXPECT_THAT(found.all(), IsEmpty()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace dunlin::testkit
