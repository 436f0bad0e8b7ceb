// Which changes cause which events, and the S3 API of the rules.
#include "apps/backup/restoring.hpp"
#include "apps/backup/shelf.hpp"
#include "apps/backup/taking.hpp"
#include "apps/testkit/text.hpp"
#include "tests/events/fixture.hpp"
#include "tests/trials/backup_workload.hpp"

#include <boost/json.hpp>

namespace dunlin::testkit {

TEST(Notifications, ARecordHasTheFieldsOfAwsAndMinio) {
  event_world world;
  enable_versioning(world, "data");
  world.notify(boost::replace_all_copy(notification_rule("hook", "a+b/%22"), "<Queue>",
                                       "<Id>mine</Id><Queue>"));
  const auto put = world.s3("PUT", "a%20b/%22%2B", "", "abc",
                            {{"Content-Type", "text/plain"}, {"x-amz-meta-taken-at", "noon"}});
  world.ledger.drain();
  const auto& event = world.ledger.events.at(0);
  const auto version = header_in(put, "x-amz-version-id"),
             time = between(event.json, R"("eventTime":")", "\"");
  EXPECT_THAT(time, testing::MatchesRegex(R"(20..-..-..T..:..:..\....Z)"));
  EXPECT_EQ(
      boost::json::parse(event.json),
      boost::json::parse(fmt::format(
          R"({{"Records": [{{"eventVersion": "2.1", "eventSource": "aws:s3", "awsRegion": "us-east-1", "eventTime": "{}",
          "eventName": "ObjectCreated:Put", "userIdentity": {{"principalId": "root"}}, "requestParameters": {{"sourceIPAddress": "127.0.0.1"}},
          "responseElements": {{"x-amz-request-id": "{}", "x-amz-id-2": "{}"}}, "s3": {{"s3SchemaVersion": "1.0", "configurationId": "mine",
          "bucket": {{"name": "data", "ownerIdentity": {{"principalId": "root"}}, "arn": "arn:aws:s3:::data"}},
          "object": {{"key": "a+b/%22%2B", "size": 3, "eTag": "900150983cd24fb0d6963f7d28e17f72", "versionId": "{}", "sequencer": "{:016X}",
          "contentType": "text/plain", "userMetadata": {{"content-type": "text/plain", "X-Amz-Meta-Taken-At": "noon"}}}}}}}}],
          "EventName": "s3:ObjectCreated:Put", "Key": "data/a b/\"+"}})",
          time, header_in(put, "x-amz-request-id"), world.leader_of(1), version,
          std::stoull(version, nullptr, 16))));
}

TEST(Notifications, AnEventDuringAJumpOfTheClocksHasTheTrustedTime) {
  event_world world;
  world.notify(notification_rule("hook"));
  world.time().calendar_shift += std::chrono::days(400);
  world.time().run_for(10s);
  world.s3("PUT", "key", "", "abc");
  world.ledger.drain();
  EXPECT_THAT(world.ledger.events.at(0).json, HasSubstr(R"("eventTime":"2023-11-14T)"));
  EXPECT_THAT(world.troubles(), HasSubstr("clocks have jumped"));
}

TEST(Notifications, EachKindOfChangeHasItsName) {
  event_world world("[s3]\nobject_ownership = 'ObjectWriter'\n");
  world.notify(notification_rule(
      "hook", "", {"ObjectCreated:*", "ObjectRemoved:*", "ObjectTagging:*", "ObjectAcl:Put"}));
  world.s3("DELETE", "a");
  world.s3("PUT", "a");
  EXPECT_EQ(world.call("n1", "PUT", "/data/a", "", "", {{"If-None-Match", "*"}}).status, 412);
  world.s3("PUT", "a", "tagging=", one_tag);
  world.s3("DELETE", "a", "tagging=");
  world.s3("PUT", "a", "acl=", "", {{"x-amz-acl", "authenticated-read"}});
  for (const auto* key : {"a", "b"})
    world.s3("PUT", key, "", "",
             {{"x-amz-copy-source", "/data/a"}, {"x-amz-metadata-directive", "REPLACE"}});
  const auto upload = "uploadId=" + element_in(world.s3("POST", "c", "uploads=").body, "UploadId");
  const auto part = header_in(world.s3("PUT", "c", "partNumber=1&" + upload, "x"), "ETag");
  for (int repeat = 0; repeat < 2; ++repeat)
    world.s3("POST", "c", upload,
             "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part +
                 "</ETag></Part></CompleteMultipartUpload>");
  enable_versioning(world, "data");
  world.s3("DELETE", "c");
  world.s3("DELETE", "c", "versionId=null");
  EXPECT_THAT(world.heard(),
              ElementsAre("a ObjectCreated:Put", "a ObjectTagging:Put", "a ObjectTagging:Delete",
                          "a ObjectAcl:Put", "a ObjectCreated:Copy", "b ObjectCreated:Copy",
                          "c ObjectCreated:CompleteMultipartUpload",
                          "c ObjectRemoved:DeleteMarkerCreated", "c ObjectRemoved:Delete"));
  world.notify("");
  world.s3("PUT", "a");
  EXPECT_THAT(world.heard(), IsEmpty());
}

TEST(Notifications, ExpiryIsToldFromDeletionInEveryPieceOfABucket) {
  event_world world("[s3]\nlifecycle_day = '4s'\n");
  world.split("data", "m");
  world.notify(notification_rule("hook", "", {"ObjectRemoved:*", "LifecycleExpiration:*"}));
  for (const auto* key : {"a", "z"})
    world.s3("PUT", key);
  world.s3("PUT", "", "lifecycle=",
           "<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration><Days>1</"
           "Days></Expiration></Rule></LifecycleConfiguration>");
  world.time().run_for(20s);
  EXPECT_THAT(world.heard(),
              ElementsAre("a LifecycleExpiration:Delete", "z LifecycleExpiration:Delete"));
}

TEST(Notifications, TheRulesOutliveAQuota) {
  event_world world;
  world.notify(notification_rule("hook"));
  v1::PorterCall bucket;
  bucket.mutable_query()->mutable_route()->set_partition(0);
  bucket.mutable_query()->mutable_query()->mutable_get_bucket()->set_name("data");
  v1::Command quota;
  quota.mutable_set_quota()->set_bucket_id(
      virtual_surroundings(world).call(bucket)->query().buckets().at(0).id());
  quota.mutable_set_quota()->set_remove(true);
  world.execute("n1", 1, quota, [](const auto&) {});
  world.time().run_for(1s);
  world.s3("PUT", "a");
  EXPECT_THAT(world.heard(), ElementsAre("a ObjectCreated:Put"));
}

TEST(Notifications, ARefusedConfigurationLeavesTheRulesAsTheyWere) {
  event_world world;
  const auto rule = notification_rule("hook");
  world.notify(rule);
  const auto before = world.s3("GET", "", "notification=").body;
  world.targets().faults["other"] = target_fault::dead;
  std::string many;
  for (int number = 100; number <= 200; ++number)
    many += notification_rule("hook", std::to_string(number));
  const std::map<std::string, std::string> wrong{
      {notification_rule("absent"), "no such target"},
      {boost::replace_all_copy(rule, "us-east-1", "eu-west-1"), "no such target"},
      {notification_rule("other"), "did not take the test event"},
      {rule + notification_rule("tight", "a"), "overlap"},
      {notification_rule("hook", "", {"Object*"}), "not supported"},
      {notification_rule("hook", "100%"), "%25"},
      {many, "100 configurations"},
      {boost::replace_all_copy(rule, "prefix", "infix"), "prefix or suffix"},
      {"<EventBridgeConfiguration/>", "NotImplemented"},
      {"<QueueConfiguration/>", "MalformedXML"}};
  for (const auto& [rules, why] : wrong)
    EXPECT_THAT(put_notifications(world, "data", rules).body, HasSubstr(why));
  EXPECT_EQ(world.s3("GET", "", "notification=").body, before);
  world.call("n1", "PUT", "/foreign");
  EXPECT_THAT(put_notifications(world, "foreign", rule).body, HasSubstr("no such target"));
}

TEST(Notifications, ARestoreBringsTheRulesBackAndSendsNoEvent) {
  event_world world;
  world.notify(notification_rule("hook"));
  world.s3("PUT", "a");
  virtual_surroundings porters(world);
  porters.allow(1h);
  const auto shelf = backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive");
  const auto archive = backup::archive::open_or_make(*shelf, {}, porters);
  const auto taken = backup::take_backup(porters, archive, {}, 0);
  for (const auto* key : {"a", ""})
    world.s3("DELETE", key);
  world.heard();
  for (const std::string name : {"data", "data2"}) {
    backup::restore_bucket(porters, {archive, taken.saved, {}}, "data", name);
    EXPECT_EQ(world.call("n1", "PUT", "/" + name + "/b").status, 200);
  }
  EXPECT_THAT(world.heard(), ElementsAre("b ObjectCreated:Put"));
  EXPECT_THAT(porters.told(), testing::Contains(HasSubstr("data2 gets no notification rules")));
}

TEST(Notifications, TheRegionOfTheBucketSendsThem) {
  two_regions world(seeds(1).front(), target_table("hook"));
  event_ledger ledger(world);
  ASSERT_EQ(world.make("n1", "data", west).status, 200);
  const auto rule = boost::replace_all_copy(notification_rule("hook"), "us-east-1", west);
  EXPECT_EQ(world
                .as(world.signer(west), "n1", "PUT", "/data", "notification=",
                    "<NotificationConfiguration>" + rule + "</NotificationConfiguration>")
                .status,
            200);
  world.as(world.signer(west), "n1", "PUT", "/data/far");
  world.time().run_for(1s);
  ASSERT_EQ(ledger.events.size(), 1U);
  EXPECT_EQ(between(ledger.events[0].json, R"("awsRegion":")", "\""), west);
}

}  // namespace dunlin::testkit
