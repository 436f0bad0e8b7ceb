// Lifecycle rules at work, on virtual time.
#include "actors/collector/expiry_plan.hpp"
#include "messages/release.hpp"
#include "runtime/lifecycle/due.hpp"
#include "tests/unit/collector/collector_fixture.hpp"
#include "tests/unit/partition/machine/root_fixture.hpp"

using namespace dunlin;
using namespace dunlin::testing_collector;
using testing_machine::delete_keys;

namespace {

using texts = std::vector<std::string>;

struct Expirer : Collector {
  Expirer() {
    partitions.now_ms -= partitions.now_ms % lifecycle::day_ms - lifecycle::day_ms / 2;  // noon
    options.expiry_items = 2;
    partitions.run(testing_machine::seed_cluster(), 0);
    v1::Command raise;
    raise.mutable_raise_release()->set_release(oldest_peer_release);
    partitions.run(raise, 0);
    partitions.run(raise);
    partitions.run(testing_machine::create_bucket("b", 0xb0c4e7), 0);
    rule.set_enabled(true);
  }

  void put_rule() {
    v1::LifecycleRules rules;
    *rules.add_rules() = rule;
    v1::Command command;
    auto& change = *command.mutable_change_bucket();
    change.set_name("b");
    change.set_id(bucket);
    change.add_set()->set_kind(v1::BucketSetting::LIFECYCLE);
    change.mutable_set(0)->set_value(rules.SerializeAsString());
    ASSERT_EQ(partitions.run(enveloped(command), 0).status(), v1::CommandReply::OK);
  }
  void keep_versions() {
    v1::Command command;
    command.mutable_set_bucket_rules()->set_bucket_id(bucket);
    auto& rules = *command.mutable_set_bucket_rules()->mutable_rules();
    rules.set_versioning(v1::BucketRules::ENABLED);
    rules.mutable_lock();
    ASSERT_EQ(partitions.run(enveloped(command)).status(), v1::CommandReply::OK);
  }
  void write(const std::string& key, const std::string& etag = "0", bool held = false) {
    auto command = testing_machine::put(key, ++pages, 10, etag);
    if (held) command.mutable_put_object()->mutable_record()->set_legal_hold(v1::HOLD_ON);
    ASSERT_EQ(partitions.run(enveloped(command)).status(), v1::CommandReply::OK);
  }

  /// Then each of the three nodes has had its turn.
  void after(std::chrono::hours time) {
    partitions.now_ms += std::chrono::milliseconds(time).count();
    if (!subject) subject = spawn_expirer(host.system, options);
    pass(4 * options.sweep_interval);
  }

  /// Of each version its key and ETag; of a delete marker, its key and "-".
  texts versions() {
    v1::PartitionQuery query;
    query.mutable_list_objects()->set_bucket_id(bucket);
    query.mutable_list_objects()->set_items_max(1000);
    query.mutable_list_objects()->set_versions(true);
    const auto listed = partitions.one->answer(query);
    texts all;
    for (const auto& one : listed.objects())
      all.push_back(one.key() + (one.delete_marker() ? "-" : one.etag()));
    return all;
  }
  /// What a node whose clock is so far ahead makes of all versions.
  std::vector<v1::Command> judge_page(std::int64_t ahead_ms = 0) {
    v1::LifecycleRules rules;
    *rules.add_rules() = rule;
    v1::PartitionQuery query;
    query.mutable_list_objects()->set_bucket_id(bucket);
    query.mutable_list_objects()->set_items_max(100);
    query.mutable_list_objects()->set_versions(true);
    return collector::expiry_plan(bucket).on_page(rules, partitions.one->answer(query),
                                                  partitions.now_ms + ahead_ms);
  }

  v1::LifecycleRule rule;
  std::uint64_t pages = 0;
};

}  // namespace

TEST_F(Expirer, EndsWhatARuleNamesAtTheMidnightAfterItsDays) {
  rule.set_prefix("log/");
  rule.set_days(1);
  put_rule();
  for (const auto* key : {"log/1", "log/2", "log/3", "logs"})
    write(key);
  after(35h);
  write("log/4");
  EXPECT_EQ(versions().size(), 5u);
  after(1h);
  EXPECT_EQ(versions(), (texts{"log/40", "logs0"}));
  EXPECT_EQ(garbage_rows(), 3u);
}

TEST_F(Expirer, EndsNothingInAFrozenBucket) {
  rule.set_days(1);
  put_rule();
  write("k");
  v1::BucketRecord row;
  ASSERT_TRUE(row.ParseFromString(partitions.root_store.get(table::buckets, "b").value()));
  row.set_state(v1::BucketRecord::DISPUTED);
  partitions.root_store.put(table::buckets, "b", row.SerializeAsString());
  after(100h);
  EXPECT_EQ(versions(), texts{"k0"});
}

TEST_F(Expirer, ARuleThatIsDisabledEndsNothing) {
  rule.set_days(1);
  rule.set_enabled(false);
  put_rule();
  write("k");
  after(100h);
  EXPECT_EQ(versions(), texts{"k0"});
}

TEST_F(Expirer, WithVersionsItHidesThenRemovesThenTakesTheMarker) {
  keep_versions();
  rule.set_days(1);
  rule.set_noncurrent_days(2);
  put_rule();
  write("k", "1");
  after(48h);
  EXPECT_EQ(versions(), (texts{"k-", "k1"}));
  after(48h);
  EXPECT_EQ(versions(), (texts{"k-", "k1"}));
  after(24h);
  EXPECT_EQ(versions(), texts{});
}

TEST_F(Expirer, KeepsTheNewerNoncurrentVersionsAndWhatIsLocked) {
  keep_versions();
  rule.set_noncurrent_days(1);
  rule.set_noncurrent_kept(2);
  put_rule();
  for (int i = 1; i <= 7; ++i)
    write("k", std::to_string(i), i == 2);
  write("l", "1");
  after(48h);
  EXPECT_EQ(versions(), (texts{"k7", "k6", "k5", "k2", "l1"}));
}

TEST_F(Expirer, AMarkerThatHidesSomethingStays) {
  keep_versions();
  rule.set_lone_markers(true);
  rule.set_noncurrent_days(1);
  put_rule();
  write("held", "1", true);
  partitions.run(delete_keys({"held", "never"}));
  after(48h);
  EXPECT_EQ(versions(), (texts{"held-", "held1"}));
}

TEST_F(Expirer, AbortsOldUploadsAndGoesOnAfterThePartitionWasAway) {
  rule.set_upload_days(1);
  put_rule();
  for (std::uint64_t upload = 1; upload <= 5; ++upload)
    partitions.run(testing_machine::create_upload("k", upload));
  partitions.reachable = false;
  after(48h);
  partitions.run(testing_machine::create_upload("k", 6));
  partitions.reachable = true;
  pass(1h);
  EXPECT_EQ(partitions.store.of(table::uploads).size(), 1u);
}

TEST_F(Expirer, WhatIsWrittenBetweenLookAndRemovalStays) {
  rule.set_days(1);
  write("a", "1");
  write("b", "1");
  partitions.now_ms += 3 * lifecycle::day_ms;
  write("c", "1");
  const auto commands = judge_page();
  ASSERT_EQ(commands.size(), 1u);
  write("a", "1");
  partitions.run(enveloped(commands[0]));
  EXPECT_EQ(versions(), (texts{"a1", "c1"}));
}

TEST_F(Expirer, APageGoesInSmallEntriesWithPausesBetweenThem) {
  options.expiry_items = 1000;
  options.expiry_pause = 1s;
  rule.set_date_ms(0);
  put_rule();
  for (int i = 0; i < 300; ++i)
    write(std::to_string(i));
  subject = spawn_expirer(host.system, options);
  std::set<std::size_t> left;
  for (auto waited = 0ms; waited < 4 * options.sweep_interval && !left.contains(0);
       waited += 500ms) {
    pass(500ms);
    left.insert(versions().size());
  }
  left.erase(300);
  EXPECT_EQ(left, (std::set<std::size_t>{0, 44, 172}));
}

TEST_F(Expirer, TenThousandKeysNeedAtMost120Entries) {
  options.expiry_items = collector_options().expiry_items;
  rule.set_date_ms(0);
  put_rule();
  for (int i = 0; i < 10'000; ++i)
    write(std::to_string(i));
  subject = spawn_expirer(host.system, options);
  pass(4 * options.sweep_interval);
  EXPECT_TRUE(versions().empty());
  EXPECT_LE(partitions.commands["remove_versions"] + partitions.commands["forget_garbage"], 120);
}

TEST_F(Expirer, OneClockThatIsAheadEndsNothing) {
  rule.set_days(1);
  write("a");
  EXPECT_TRUE(judge_page(400 * lifecycle::day_ms).empty());
}

TEST_F(Expirer, TheSweeperKeepsThePagesOfEveryVersion) {
  keep_versions();
  for (std::uint64_t i = 1; i <= 4; ++i)
    nodes["n1"].write(layout(i, 10), item("k"));
  for (int i = 1; i <= 3; ++i)
    write("k");
  partitions.run(delete_keys({"k"}));
  start(spawn_orphan_sweeper);
  pass(20min);
  EXPECT_EQ(nodes["n1"].pages.size(), 3u);
  EXPECT_EQ(partitions.commands["fence_pages"], 1);
}
