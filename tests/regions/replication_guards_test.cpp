// Replication rules: whom replicas reach, their order, their encryption, limits and failures.
#include "actors/partition/machine/context.hpp"
#include "messages/replication/rules.hpp"
#include "tests/trials/regions/two_way_workload.hpp"
#include "tests/trials/role_orders.hpp"
#include "tests/trials/tenants/tenant_world.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <boost/json.hpp>

namespace dunlin::testkit::replication_guards_test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::ElementsAreArray;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using texts = std::vector<std::string>;

const std::string large_text = std::string(150'000, 'p') + "end";
const std::string versioning_on =
    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
const std::string copier = "arn:aws:iam::000000000000:role/copier";
const std::string one_tag =
    "<Tagging><TagSet><Tag><Key>t</Key><Value>1</Value></Tag></TagSet></Tagging>";

/// The versioned buckets "left" and "right" lie in the first and the second region.
template <class World>
struct with_buckets : World {
  template <class... Arguments>
  explicit with_buckets(Arguments... given) : World(1, 1, given...) {
    this->make_versioned(first_site, "left");
    this->make_versioned(second_site, "right");
    this->make_role();
  }

  static std::string region_of(const std::string& path) {
    return path.starts_with("/right") ? second_site : first_site;
  }
  virtual_cluster::answer at(const std::string& method, const std::string& path,
                             const std::string& body = {}) {
    return this->s3(region_of(path), method, path, body);
  }
  /// Returns the version id. The next write has a later time.
  std::string put(const std::string& path, const std::string& body) {
    const auto said = this->must(region_of(path), "PUT", path, body);
    this->time().run_for(5ms);
    return header_of(said, "x-amz-version-id");
  }
  void upload(const std::string& path, const std::string& body) {
    const auto id = "uploadId=" + element_of(at("POST", path + "?uploads=").body, "UploadId");
    const auto etag = header_of(at("PUT", path + "?partNumber=3&" + id, body), "ETag");
    put_status(at("POST", path + "?" + id,
                  "<CompleteMultipartUpload><Part><PartNumber>3</PartNumber><ETag>" + etag +
                      "</ETag></Part></CompleteMultipartUpload>"));
  }
  static void put_status(const virtual_cluster::answer& said) {
    EXPECT_EQ(said.status, 200) << said.body;
  }
  virtual_cluster::answer set_rules(const std::string& bucket, const std::string& rules) {
    return at("PUT", "/" + bucket + "?replication=", replication_configuration(rules));
  }
  void replicate(const std::string& bucket, const std::string& to) {
    put_status(set_rules(bucket, replication_rule(to)));
  }
  void settle() {
    this->await_shipped(first_site);
    this->await_shipped(second_site);
  }
  std::string status_of(const std::string& path) {
    return header_of(at("HEAD", path), "x-amz-replication-status");
  }
  /// Returns the bodies of the bucket's key "k" as they are listed, and "marker" for a marker.
  texts history_of(const std::string& bucket) {
    texts all;
    const auto listing = at("GET", "/" + bucket + "?prefix=k&versions=").body;
    for (auto from = listing.find("<VersionId>"); from != std::string::npos;
         from = listing.find("<VersionId>", from + 1)) {
      const auto said = at("GET", fmt::format("/{}/k?versionId={}", bucket,
                                              element_of(listing.substr(from), "VersionId")));
      all.push_back(said.status == 405 ? "marker" : said.body);
    }
    return all;
  }
  void expect_sound_rows() {
    for (const auto& region : {first_site, second_site})
      for (const auto& [id, state] : this->states_in(region))
        EXPECT_THAT(check_rows(served_rows(*state)), IsEmpty());
  }
  v1::CommandReply run_in(const node_id& node, const v1::Command& command) {
    return wait_for_callback<result<v1::CommandReply>>(
               *this, [&](auto done) { this->execute(node, 1, command, done); })
        .value();
  }
};
using two_buckets = with_buckets<standby_world>;

struct two_accounts : with_buckets<tenant_world> {
  /// The tenant's bucket lets the default account's role write.
  void take_name(const customer& who, const std::string& bucket, const std::string& region) {
    must_as(who.root, "PUT", "/" + bucket,
            "<CreateBucketConfiguration><LocationConstraint>" + region +
                "</LocationConstraint></CreateBucketConfiguration>");
    must_as(who.root, "PUT", "/" + bucket + "?versioning=", versioning_on);
    share_bucket({who.account, bucket, region, who.root}, {copier});
    time().run_for(2s);
  }
  int read_as(const customer& who, const std::string& path) {
    return as(who.root, first_site, "GET", path, "").status;
  }
  /// Stores the rule of "left" as a release before 19 did.
  void store_unbound_rule(const std::string& destination, const std::string& account = {}) {
    replication::Rules rules;
    rules.set_role(copier);
    rules.add_all()->set_enabled(true);
    rules.mutable_all(0)->set_destination(destination);
    rules.mutable_all(0)->set_account(account);
    v1::Command command;
    command.mutable_set_bucket_rules()->set_bucket_id(id_of("left"));
    command.mutable_set_bucket_rules()->mutable_rules()->set_replication(rules.SerializeAsString());
    EXPECT_EQ(run_in("n1", command).status(), v1::CommandReply::OK);
  }
  void limit_space(const std::string& tenant, std::uint64_t bytes) {
    auto order = tenant_order(TenantOrder::SET, tenant);
    order.set_space_bytes(bytes);
    must_tenants(order);
    time().run_for(2s);
    for (const auto& region : {first_site, second_site})
      must_tenants(tenant_order(TenantOrder::MEASURE, tenant), region);
    time().run_for(2s);
  }
};

std::string with_account(std::string rule, const std::string& account) {
  return rule.insert(rule.find("</Destination>"), "<Account>" + account + "</Account>");
}

// ---- whom replicas reach ----

TEST(ReplicaOwners, AStrangerWhoTakesTheDestinationsNameGetsNothing) {
  for (const auto& region : {first_site, second_site}) {
    two_accounts world;
    const auto stranger = world.add_customer("stranger");
    world.replicate("left", "right");
    world.must(second_site, "DELETE", "/right");
    world.time().run_for(3s);
    world.put("/left/k", large_text);
    world.take_name(stranger, "right", region);
    world.time().run_for(25s);
    EXPECT_EQ(world.read_as(stranger, "/right/k"), 404);
    EXPECT_EQ(world.status_of("/left/k"), "FAILED");
    EXPECT_THAT(world.troubles_in(first_site), HasSubstr("belongs to another account"));
    EXPECT_THAT(world.set_rules("left", replication_rule("right")).body,
                HasSubstr("name its owner as the Account"));

    EXPECT_EQ(
        world.set_rules("left", with_account(replication_rule("right"), stranger.account)).status,
        200);
    world.settle();
    EXPECT_EQ(world.read_as(stranger, "/right/k"), 200);
  }
}

TEST(ReplicaOwners, TheOwnerMayCreateTheDestinationAgain) {
  two_buckets world;
  world.replicate("left", "right");
  world.must(second_site, "DELETE", "/right");
  world.put("/left/k", "kept");
  world.time().run_for(3s);
  world.make_versioned(second_site, "right");
  world.settle();
  EXPECT_EQ(world.at("GET", "/right/k").body, "kept");
}

TEST(ReplicaOwners, ARuleThatNamesAThirdAccountSendsNothing) {
  two_accounts world;
  const auto meant = world.add_customer("meant"), other = world.add_customer("other");
  world.take_name(other, "copies", first_site);
  world.set_rules("left", with_account(replication_rule("copies"), meant.account));
  world.put("/left/k", "secret");
  world.time().run_for(5s);
  EXPECT_EQ(world.status_of("/left/k"), "FAILED");
  EXPECT_EQ(world.read_as(other, "/copies/k"), 404);
}

TEST(ReplicaOwners, ARuleOfAnEarlierReleaseWaitsUnlessItsDestinationIsCertain) {
  two_accounts world;
  const auto tenant = world.add_customer("tenant");
  world.take_name(tenant, "older", first_site);
  world.must(first_site, "DELETE", "/left");
  world.make_versioned(first_site, "left");
  world.take_name(tenant, "newer", first_site);
  world.replicate("left", "right");
  const auto outcome_of = [&](const std::string& destination, const std::string& account = {}) {
    world.store_unbound_rule(destination, account);
    const auto path = "/left/" + destination + account;
    world.put(path, "x");
    world.time().run_for(5s);
    return world.status_of(path);
  };
  EXPECT_EQ(outcome_of("right"), "COMPLETED");
  EXPECT_EQ(outcome_of("older"), "COMPLETED");
  EXPECT_EQ(outcome_of("newer", tenant.account), "COMPLETED");
  EXPECT_EQ(outcome_of("newer", "999999999999"), "FAILED");
  EXPECT_EQ(outcome_of("newer"), "FAILED");
  world.time().run_for(15s);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("store the rule again"));
  world.replicate("left", "newer");
  world.settle();
  EXPECT_EQ(world.read_as(tenant, "/newer/newer"), 200);
}

TEST(ReplicaOwners, ALaterRoleOfTheSameNameIsNotUsed) {
  two_buckets world;
  world.replicate("left", "right");
  world.iam("Action=DeleteRolePolicy&RoleName=copier&PolicyName=all");
  world.iam("Action=DeleteRole&RoleName=copier");
  world.time().run_for(1s);
  world.make_role();
  world.put("/left/k", "x");
  world.time().run_for(15s);
  EXPECT_EQ(world.status_of("/left/k"), "FAILED");
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("another role has taken"));
  world.replicate("left", "right");
  world.settle();
  EXPECT_EQ(world.status_of("/right/k"), "REPLICA");
}

TEST(ReplicaLimits, ReplicasWaitWhileTheTenantIsAtItsSpaceLimit) {
  two_accounts world;
  const auto tenant = world.add_customer("tenant");
  world.take_name(tenant, "copies", second_site);
  world.replicate("left", "copies");
  for (const auto* path : {"/left/tagged", "/left/deleted"})
    world.put(path, large_text);
  world.settle();
  world.limit_space("tenant", 1000);

  world.put("/left/small", "x");
  world.put("/left/paged", large_text);
  world.upload("/left/parts", large_text);
  world.put("/left/tagged?tagging=", one_tag);
  world.at("DELETE", "/left/deleted");
  const auto pages = world.pages("w1")->status().pages;
  world.time().run_for(25s);
  const texts waiting{"small", "paged", "parts"};
  for (const auto& key : waiting) {
    EXPECT_EQ(world.status_of("/left/" + key), "FAILED") << key;
    EXPECT_EQ(world.read_as(tenant, "/copies/" + key), 404) << key;
  }
  EXPECT_EQ(world.pages("w1")->status().pages, pages);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("has reached its space limit"));
  EXPECT_EQ(world.status_of("/left/tagged"), "COMPLETED");
  EXPECT_EQ(world.read_as(tenant, "/copies/deleted"), 404);

  world.limit_space("tenant", 0);
  world.settle();
  for (const auto& key : waiting)
    EXPECT_EQ(world.read_as(tenant, "/copies/" + key), 200) << key;
}

// ---- their order ----

struct two_ways : two_buckets {
  two_ways() {
    replicate("left", "right");
    replicate("right", "left");
  }
  void expect_history(const texts& wanted) {
    network().heal_all();
    settle();
    for (const auto* bucket : {"left", "right"})
      EXPECT_THAT(history_of(bucket), ElementsAreArray(wanted)) << bucket;
    expect_sound_rows();
  }
};

TEST(ReplicaOrder, TwoBucketsListTheSameVersionsWithTheSameIds) {
  two_ways world;
  world.cut_apart();
  const auto older = world.put("/left/k", "older");
  world.time().run_for(1s);
  const auto newer = world.put("/right/k", "newer");
  world.expect_history({"newer", "older"});
  for (const std::string bucket : {"/left", "/right"}) {
    EXPECT_EQ(header_of(world.at("GET", bucket + "/k"), "x-amz-version-id"), newer);
    EXPECT_EQ(world.at("GET", bucket + "/k?versionId=" + older).body, "older");
  }
}

TEST(ReplicaOrder, WritesOfBothSidesInterleaveByTheirTimes) {
  two_ways world;
  world.cut_apart();
  texts wanted;
  for (int turn = 0; turn < 30; ++turn) {
    const auto* path = turn % 7 < 3 ? "/left/k" : "/right/k";
    wanted.insert(wanted.begin(), turn % 4 == 3 ? "marker" : std::to_string(turn));
    if (turn % 4 == 3)
      world.at("DELETE", path);
    else
      world.put(path, wanted.front());
    world.time().run_for(turn % 5 == 0 ? 2s : 2ms);
  }
  world.expect_history(wanted);
}

TEST(ReplicaOrder, AWriteAfterAReplicaFromAFastClockIsCurrentOnBothSides) {
  two_ways world;
  world.set_clock("w1", 2min);
  world.put("/right/k", "from the future");
  world.settle();
  world.put("/left/k", "second");
  world.put("/left/k", "third");
  world.expect_history({"third", "second", "from the future"});
}

TEST(ReplicaOrder, VersionsOfTheSameTimeHaveOneOrder) {
  two_ways world;
  // Both sides take the time of this version for their next ones.
  world.set_clock("w1", 2min);
  world.put("/right/k", "first");
  world.set_clock("w1", 0ms);
  world.settle();
  world.cut_apart();
  for (const std::string bucket : {"left", "right"})
    for (const auto* turn : {"1", "2"})
      world.put("/" + bucket + "/k", bucket + turn);
  world.network().heal_all();
  world.settle();
  const auto history = world.history_of("left");
  ASSERT_EQ(history.size(), 5U);
  EXPECT_THAT(history.front(), testing::EndsWith("2"));
  world.expect_history(history);
}

TEST(ReplicaOrder, AKeyGetsTheTrueTimeAgainWhenItsFutureVersionsAreDeleted) {
  two_ways world;
  world.set_clock("w1", 10min);
  const auto future = world.put("/right/k", "from the future");
  world.set_clock("w1", 0ms);
  world.settle();
  const auto time_of_key = [&] { return header_of(world.at("HEAD", "/left/k"), "Last-Modified"); };
  const auto wrong_time = time_of_key();
  world.time().run_for(2s);
  const auto later = world.put("/left/k", "later");
  EXPECT_EQ(time_of_key(), wrong_time);
  world.expect_history({"later", "from the future"});

  for (const std::string bucket : {"/left", "/right"})
    for (const auto& id : {future, later})
      EXPECT_EQ(world.at("DELETE", bucket + "/k?versionId=" + id).status, 204);
  EXPECT_GT(world.put("/left/k", "last"), later) << "an id may be given twice";
  EXPECT_NE(time_of_key(), wrong_time);
  world.expect_history({"last"});
}

TEST(ReplicaOrder, ABacklogDoesNotHideNewerObjects) {
  two_buckets world;
  world.replicate("left", "right");
  // After a failover the ids of a bucket are far ahead of the time.
  replication::PieceCommand raise;
  raise.set_raise_tick(1ULL << 45U);
  world.add_standby("left");
  raise.set_revision(
      machine::context::parse<v1::BucketRules>(
          world.rows_in(first_site).of(table::settings).at(keys::bucket(world.id_of("left"))))
          .standby()
          .revision());
  ASSERT_EQ(world.run_in("n1", replication::piece_protocol.command(world.id_of("left"), "", raise))
                .status(),
            v1::CommandReply::OK);
  world.cut_apart();
  const auto first = world.put("/left/k", "first");
  world.upload("/left/k", large_text);
  world.at("DELETE", "/left/k");
  world.time().run_for(1s);
  world.put("/right/k", "own");
  world.network().heal_all();
  world.settle();
  EXPECT_EQ(world.at("GET", "/right/k").body, "own");
  EXPECT_TRUE(world.history_of("right") == (texts{"own", "marker", large_text, "first"}));

  // A change finds its replica, although that has another id.
  world.put("/left/k?tagging=&versionId=" + first, one_tag);
  world.settle();
  const auto listing = world.at("GET", "/right?versions=").body;
  const auto replica = element_of(listing.substr(listing.rfind("<VersionId>")), "VersionId");
  EXPECT_NE(replica, first);
  EXPECT_THAT(world.at("GET", "/right/k?tagging=&versionId=" + replica).body,
              HasSubstr("<Key>t</Key>"));
  EXPECT_EQ(world.history_of("right").size(), 4U);
  world.expect_sound_rows();
}

TEST(ReplicaOrder, ALateReplicaGoesBelowANullVersionAndReachesTheStandby) {
  two_buckets world;
  world.replicate("left", "right");
  world.add_standby("right", false, second_site);
  world.split(second_site, "right", "j");
  world.put("/right?versioning=",
            "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>");
  world.put("/left/k", "replica");
  world.put("/right/k", "null");
  world.time().run_for(3s);
  world.put("/right?versioning=", versioning_on);
  world.settle();
  EXPECT_THAT(world.history_of("right"), ElementsAre("null", "replica"));
  world.at("DELETE", "/right/k?versionId=null");
  EXPECT_EQ(world.at("GET", "/right/k").body, "replica");
  EXPECT_EQ(world.at("GET", "/right/k?versionId=null").status, 404);
  world.settle();
  EXPECT_THAT(world.differences("right"), IsEmpty());
  world.expect_sound_rows();
}

TEST(ReplicaOrder, TheCheckerOfTheTrialsRejectsAVersionThatOneSideLacks) {
  standby_world world(1);
  world.make_role();
  two_way_workload clients(world);
  clients.begin();
  world.time().run_for(15s);
  clients.stop();
  ASSERT_TRUE(world.time().run_until([&] { return clients.finished(); }, 60s));
  EXPECT_THAT(clients.check(), IsEmpty());
  world.must(first_site, "DELETE", "/left?replication=");
  world.must(first_site, "PUT", "/left/a", "only here");
  EXPECT_THAT(clients.check(), ElementsAre(HasSubstr("has other versions")));
}

// ---- encryption, options and events ----

TEST(ReplicaEncryption, TheDestinationsDefaultEncryptsBodiesPagesAndParts) {
  two_buckets world;
  world.replicate("left", "right");
  world.upload("/left/before", large_text);
  world.settle();
  world.encrypt_by_default(second_site, "right");
  const auto longer = std::string(5U << 20U, 'q') + "end";
  const std::map<std::string, std::string> bodies{
      {"empty", ""}, {"small", "readable text"}, {"paged", longer}, {"parts", large_text}};
  for (const auto& [key, body] : bodies)
    key == "parts" ? world.upload("/left/" + key, body) : void(world.put("/left/" + key, body));
  world.settle();
  const auto expect_replica = [&](const std::string& key, const std::string& body,
                                  const std::string& encryption) {
    const auto said = world.at("GET", "/right/" + key);
    EXPECT_TRUE(said.body == body) << key;
    EXPECT_EQ(header_of(said, "x-amz-server-side-encryption"), encryption) << key;
    EXPECT_EQ(header_of(said, "ETag"), header_of(world.at("HEAD", "/left/" + key), "ETag"));
  };
  for (const auto& [key, body] : bodies)
    expect_replica(key, body, "AES256");
  const auto rows = world.rows_in(second_site);
  ASSERT_EQ(rows.of(table::bodies).size(), 1U);
  EXPECT_THAT(rows.of(table::bodies).begin()->second, Not(HasSubstr("readable")));

  // A change of tags leaves the bytes as they are, whatever the default has become since.
  world.put("/left/before?tagging=", one_tag);
  world.settle();
  world.must(second_site, "DELETE", "/right?encryption=");
  world.put("/left/parts?tagging=", one_tag);
  world.settle();
  expect_replica("before", large_text, "");
  expect_replica("parts", large_text, "AES256");
  EXPECT_THAT(world.at("GET", "/right/parts?tagging=").body, HasSubstr("<Key>t</Key>"));
  EXPECT_THAT(world.at("GET", "/right?uploads=").body, Not(HasSubstr("<Upload>")));
  world.expect_sound_rows();
}

TEST(ReplicaEncryption, RangesAndCopiesCrossTheBordersOfPartsAlsoAtAStandby) {
  two_buckets world;
  world.encrypt_by_default(second_site, "right");
  world.replicate("left", "right");
  world.add_standby("right", false, second_site);
  // The first part ends within a block of the cipher, and the numbers have a gap.
  const std::map<int, std::string> parts{{2, std::string(5U << 20U, 'a') + "end"}, {7, "begin"}};
  const auto id = "uploadId=" + element_of(world.at("POST", "/left/k?uploads=").body, "UploadId");
  std::string list;
  for (const auto& [number, body] : parts) {
    const auto said = world.at("PUT", fmt::format("/left/k?partNumber={}&{}", number, id), body);
    list += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                        header_of(said, "ETag"));
  }
  world.must(first_site, "POST", "/left/k?" + id,
             "<CompleteMultipartUpload>" + list + "</CompleteMultipartUpload>");
  world.settle();
  world.must(second_site, "PUT", "/right/copy", "", {{"x-amz-copy-source", "/right/k"}});
  world.settle();
  const auto expect_ends = [&](const std::string& region) {
    for (const std::string key : {"k", "copy"}) {
      const auto said = world.s3(region, "GET", "/right/" + key, "", {{"Range", "bytes=-9"}});
      EXPECT_EQ(said.body, "aendbegin") << key << " in " << region;
      EXPECT_EQ(header_of(said, "x-amz-server-side-encryption"), "AES256") << key;
    }
  };
  expect_ends(second_site);
  world.lose(second_site);
  world.order_region(first_site, "promote", second_site);
  expect_ends(first_site);
}

TEST(ReplicationOptions, ThoseThatAreDisabledAreAcceptedAndReadBack) {
  two_buckets world;
  const auto rule_with = [](const std::string& of_rule, const std::string& of_destination) {
    auto rule = replication_rule("right");
    rule.insert(rule.find("</Destination>"), of_destination);
    return rule.insert(rule.find("<Destination>"), of_rule);
  };
  const auto option = [](const std::string& name, const char* status, const char* more = "") {
    return fmt::format("<{0}><Status>{1}</Status>{2}</{0}>", name, status, more);
  };
  const auto criteria = [&](const char* kms, const char* modifications) {
    return "<SourceSelectionCriteria>" + option("SseKmsEncryptedObjects", kms) +
           option("ReplicaModifications", modifications) + "</SourceSelectionCriteria>";
  };
  for (const auto& rule :
       {rule_with("", option("Metrics", "Disabled")),
        rule_with(criteria("Enabled", "Disabled"),
                  "<EncryptionConfiguration><ReplicaKmsKeyID>alias/x</ReplicaKmsKeyID>"
                  "</EncryptionConfiguration>"),
        rule_with(
            option("ExistingObjectReplication", "Disabled") + criteria("Disabled", "Disabled"),
            option("ReplicationTime", "Disabled", "<Time><Minutes>15</Minutes></Time>") +
                option("Metrics", "Disabled",
                       "<EventThreshold><Minutes>15</Minutes></EventThreshold>"))}) {
    EXPECT_EQ(world.set_rules("left", rule).status, 200);
    EXPECT_THAT(world.at("GET", "/left?replication=").body, HasSubstr(rule));
  }
  for (const auto& rule : {rule_with("", option("Metrics", "Enabled")),
                           rule_with(criteria("Disabled", "Enabled"), "")})
    EXPECT_EQ(world.set_rules("left", rule).status, 501);
  for (const auto& wrong : {option("Metrics", "off"), option("Metrics", "Disabled", "<Other/>")})
    EXPECT_EQ(world.set_rules("left", rule_with("", wrong)).status, 400);
}

TEST(ReplicationEvents, EachFailedVersionHasOneEventForEachDestination) {
  two_buckets world(
      std::string("[[target]]\nname = 'hook'\nurl = 'mqtt://127.0.0.1:1'\nbuckets = '*'"));
  std::map<std::string, boost::json::value> records;  // by their id
  world.targets().consumer = [&](const std::string&, const outlets::message& one) {
    if (one.body.find("Records") != std::string::npos)
      records[one.id] = boost::json::parse(one.body).at("Records").at(0);
    return true;
  };
  world.put("/left?notification=",
            "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:us-east-1:"
            "000000000000:hook</Queue><Event>s3:Replication:OperationFailedReplication</Event>"
            "</QueueConfiguration></NotificationConfiguration>");
  world.make_versioned(first_site, "gone");
  world.set_rules("left", replication_rule("right") + replication_rule("gone", "", 2));
  world.must(first_site, "DELETE", "/gone");
  world.put("/right?policy=",
            R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:ReplicateObject",)"
            R"("Resource":"arn:aws:s3:::right/k"}})");
  const auto version = world.put("/left/k", "text");
  world.time().run_for(45s);
  texts failures;
  for (const auto& [id, record] : records) {
    EXPECT_EQ(record.at("eventName"), "Replication:OperationFailedReplication");
    EXPECT_EQ(record.at("s3").at("object").at("versionId"), version.c_str());
    EXPECT_EQ(record.at("s3").at("object").at("size"), 4);
    const auto text = [data = record.at("replicationEventData")](const char* name) {
      return std::string(data.at(name).as_string().c_str());
    };
    failures.push_back(fmt::format("{} {} {} {}", text("replicationRuleId"), text("s3Operation"),
                                   text("destinationBucket"), text("failureReason")));
  }
  EXPECT_THAT(failures, testing::UnorderedElementsAre(
                            "r1 OBJECT_PUT arn:aws:s3:::right DstPutObjectNotPermitted",
                            "r2 OBJECT_PUT arn:aws:s3:::gone DstBucketNotFound"));
}

TEST(ReplicaStamps, AJumpOfTheClocksLeavesNoFutureDateOnAKeyOrItsReplica) {
  with_buckets<standby_world> world;
  world.replicate("left", "right");
  const auto jump = [&](std::chrono::days by) {
    world.time().calendar_shift += by;
    world.time().run_for(30s);
  };
  const auto expect_trusted_dates = [&](const std::string& body) {
    EXPECT_TRUE(
        world.time().run_until([&] { return world.at("GET", "/right/k").body == body; }, 60s));
    for (const auto* path : {"/left/k", "/right/k"})
      EXPECT_THAT(header_of(world.at("HEAD", path), "Last-Modified"), HasSubstr("14 Nov 2023"))
          << path << " " << body;
  };
  jump(std::chrono::days(3650));
  world.upload("/left/k", "during");
  expect_trusted_dates("during");
  jump(std::chrono::days(-3650));
  world.put("/left/k", "after");
  expect_trusted_dates("after");
  EXPECT_THAT(world.history_of("right"), ElementsAre("after", "during"));
}

}  // namespace
}  // namespace dunlin::testkit::replication_guards_test
