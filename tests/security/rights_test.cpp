// Rights that must hold in uploads, in sessions, in the background and when a name is used again.
#include "actors/s3_gateway/session.hpp"
#include "apps/backup/restoring.hpp"
#include "messages/files/manager.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/security/rights_world.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/events/event_ledger.hpp"

namespace dunlin::testkit::rights_test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

const std::string own_alice = "000000000000:user/alice";
const header_list demanded{{"x-amz-server-side-encryption", "AES256"},
                           {"x-amz-acl", "bucket-owner-full-control"}};

std::string denial_unless(const std::string& key, const std::string& value,
                          const std::string& action) {
  return statement_of(
      "Deny", action,
      fmt::format(
          R"("Principal": "*", "Resource": "*", "Condition": {{"StringNotEquals": {{"{}": "{}"}}}})",
          key, value));
}

std::string tag_parameters(int number, const std::string& key, const std::string& value) {
  return fmt::format("&Tags.member.{0}.Key={1}&Tags.member.{0}.Value={2}", number, key, value);
}

void order_bucket(rights_world& world, const std::string& name, bool of_files) {
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CREATE);
  order.set_bucket(name);
  if (of_files) order.mutable_files();
  const auto report = wait_for_callback<files::BucketReport>(world, [&](auto done) {
    order_role(world, world.roles("n1").find<files::manager_actor>("file manager"), order,
               files::BucketReport(), done);
  });
  ASSERT_EQ(report.refusal(), "");
}

class Rights : public testing::Test {
protected:
  explicit Rights(int nodes = 1, const std::string& keys = {}) : world(nodes, keys) {}

  int status(const signer& who, const client_call& call) { return world.request(who, call).status; }
  int reads(const signer& who, const std::string& bucket = "of-default") {
    return status(who, {"GET", "/" + bucket + "/data"});
  }
  void set_policy(const std::string& bucket, const std::string& statements) {
    world.must(first_site, "PUT", "/" + bucket + "?policy=", policy_with(statements));
  }

  rights_world world;
};

// ---- uploads ----

TEST_F(Rights, PartsAreJudgedByTheHeadersThatBeganTheUpload) {
  order_bucket(world, "files", true);
  world.allow_alice(world.plain, true);
  for (const auto& [bucket, header] :
       {std::pair<std::string, http::header>{"of-default", demanded[0]},
        {"of-default", demanded[1]},
        {"files", demanded[1]}}) {
    SCOPED_TRACE(bucket + " " + header.name);
    const auto path = "/" + bucket + "/parts";
    world.s3(first_site, "DELETE", "/" + bucket + "?policy=");
    const auto lax = world.begin_upload(path, {});
    set_policy(bucket, denial_unless("s3:" + header.name, header.value, "s3:PutObject"));
    EXPECT_EQ(status(world.alice, {"PUT", path + "?partNumber=1&" + lax, "x", {header}}), 403);

    const auto upload = world.begin_upload(path, {header});
    const auto part = world.request(world.alice, {"PUT", path + "?partNumber=1&" + upload, "x"});
    EXPECT_EQ(part.status, 200);
    EXPECT_EQ(status(world.alice, {"PUT",
                                   path + "?partNumber=2&" + upload,
                                   "",
                                   {{"x-amz-copy-source", "of-default/data"}}}),
              200);
    const client_call completion{"POST", path + "?" + upload,
                                 "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" +
                                     header_of(part, "ETag") +
                                     "</ETag></Part></CompleteMultipartUpload>"};
    EXPECT_EQ(status(world.alice, completion), 200);
    EXPECT_EQ(status(world.alice, completion), 200)
        << "a client repeats it when the answer is lost";
    EXPECT_EQ(status(world.alice, {"PUT", path + "?partNumber=1&" + upload, "x"}), 404);
  }
}

// ---- single answers ----

TEST_F(Rights, WhoMayListLearnsThatAKeyIsMissing) {
  const auto lister =
      statement_of("Allow", "s3:ListBucket",
                   R"("Resource": "*", "Condition": {"StringNotLike": {"s3:prefix": "secret*"}})");
  world.give_policy(world.plain, "User", "alice", lister);
  for (const auto* method : {"HEAD", "GET"}) {
    EXPECT_EQ(status(world.alice, {method, "/of-default/missing"}), 404);
    EXPECT_EQ(status(world.alice, {method, "/of-default/data"}), 403);
    EXPECT_EQ(status(world.alice, {method, "/of-default/secret"}), 403);
    EXPECT_EQ(status(world.alice, {method, "/of-default/missing?versionId=null"}), 403);
  }
  world.make_versioned(first_site, "of-default");
  world.must(first_site, "DELETE", "/of-default/data");
  const auto deleted = world.request(world.alice, {"HEAD", "/of-default/data"});
  EXPECT_EQ(deleted.status, 404);
  EXPECT_EQ(header_of(deleted, "x-amz-version-id"), "");
  world.give_policy(world.plain, "User", "alice",
                    lister + "," + statement_of("Deny", "s3:GetObject"));
  EXPECT_EQ(status(world.alice, {"HEAD", "/of-default/missing"}), 403);
}

TEST_F(Rights, GetUserNamesARootUserByItsAccount) {
  for (const auto& one : {world.plain, world.add_customer("one")})
    EXPECT_EQ(element_of(world.must_iam(one.root, "GetUser"), "Arn"),
              "arn:aws:iam::" + one.account + ":root");
}

TEST_F(Rights, TheOperatorsBucketsGetTheConfiguredOwnership) {
  world.change_file("[s3]\n", "[s3]\nobject_ownership = 'ObjectWriter'\n");
  for (const std::string name : {"objects", "files"}) {
    order_bucket(world, name, name == "files");
    EXPECT_THAT(world.must(first_site, "GET", "/" + name + "?ownershipControls=").body,
                HasSubstr("ObjectWriter"));
    EXPECT_EQ(
        world.s3(first_site, "PUT", "/" + name + "/k", "x", {{"x-amz-acl", "public-read"}}).status,
        200);
  }
}

// ---- sessions ----

TEST_F(Rights, SessionTagsHideTheRolesAndOnlyTransitiveOnesPassOn) {
  world.add_role(world.plain, "first", own_alice);
  world.add_role(world.plain, "next", "000000000000:root");
  world.add_role(world.plain, "untagged", "000000000000:root", "sts:AssumeRole");
  world.iam("Action=TagRole&RoleName=first" + tag_parameters(1, "team", "red"));
  set_policy("of-default", denial_unless("aws:PrincipalTag/team", "blue", "s3:GetObject"));
  const auto blue = tag_parameters(1, "Team", "blue");
  EXPECT_EQ(reads(world.session_in(world.assume(world.alice, "first"))), 403);

  const auto own = world.session_in(world.assume(world.alice, "first", blue));
  EXPECT_EQ(reads(own), 200);
  EXPECT_EQ(reads(world.session_in(world.assume(own, "next"))), 403);
  EXPECT_EQ(world.assume(own, "untagged").status, 200);
  EXPECT_THAT(world.assume(own, "untagged", blue).body, HasSubstr("sts:TagSession"));

  const auto passing = world.session_in(
      world.assume(world.alice, "first", blue + "&TransitiveTagKeys.member.1=TEAM"));
  const auto second = world.session_in(world.assume(passing, "next"));
  EXPECT_EQ(reads(world.session_in(world.assume(second, "next"))), 200);
  EXPECT_EQ(world.assume(second, "next", tag_parameters(1, "team", "green")).status, 400);
  EXPECT_EQ(world.assume(second, "untagged").status, 403);
}

TEST_F(Rights, SessionTagsHaveLimits) {
  world.add_role(world.plain, "first", own_alice);
  const auto outcome = [&](const std::string& more) {
    return element_of(world.assume(world.alice, "first", more).body, "Code");
  };
  const auto many = [](int count, std::size_t letters) {
    std::string all;
    for (int number = 1; number <= count; ++number)
      all += tag_parameters(number, std::to_string(number), std::string(letters, 'v'));
    return all;
  };
  EXPECT_EQ(reads(world.session_in(world.assume(world.alice, "first", many(50, 90)))), 200);
  EXPECT_EQ(outcome(many(50, 256)), "PackedPolicyTooLarge");
  for (const auto& wrong :
       {many(51, 1), many(1, 257), tag_parameters(1, "aws:x", "v"), tag_parameters(1, "a", "%FF"),
        tag_parameters(1, "a", "v") + tag_parameters(2, "A", "v"),
        many(1, 1) + "&TransitiveTagKeys.member.1=other"})
    EXPECT_EQ(outcome(wrong), "ValidationError") << wrong;
}

TEST_F(Rights, AUserCannotSealTagsIntoItsOwnSession) {
  v1::Session made;
  made.set_access_key("ASIAMADEUP");
  made.set_parent(world.alice.keys.access_key);
  made.set_end_ms(world.wall_ms() + 60'000);
  const auto holder = [&] {
    const auto keys = s3::seal_session(made, world.alice.keys.secret);
    return signer{{made.access_key(), keys.secret}, keys.token};
  };
  EXPECT_EQ(reads(holder()), 200);
  made.add_tags()->set_name("team");
  EXPECT_EQ(reads(holder()), 400);
}

TEST(RightsInAnUpgrade, OnlyASessionWithoutTagsHasTheSealThatOlderNodesAccept) {
  v1::Session session;
  session.set_provider("login.example");
  const auto has_former_seal = [&] {
    const auto said = session.SerializeAsString();
    return s3::seal_session(session, "key").token ==
           crypto::base64(crypto::hmac_sha256("key", "token of a session " + said) + said);
  };
  EXPECT_TRUE(has_former_seal());
  session.add_tags()->set_name("team");
  EXPECT_FALSE(has_former_seal());
}

TEST_F(Rights, ASuspensionEndsTheRolesThatWereAssumedFromTheTenant) {
  const auto one = world.add_customer("one"), two = world.add_customer("two");
  world.allow_alice(one, true);
  world.add_role(two, "guest", one.account + ":root");
  world.add_role(world.plain, "far", two.account + ":root");
  const auto guest = world.session_in(world.assume({one.alice}, "guest", "", two.account));
  const auto chained = world.session_in(world.assume(guest, "far"));
  const auto direct = world.session_in(world.assume({two.root}, "far"));
  const auto after = [&](TenantOrder::Action what, const std::string& tenant) {
    world.must_tenants(tenant_order(what, tenant));
    world.time().run_for(3s);
    return std::vector{reads(guest, two.bucket), reads(chained), reads(direct),
                       world.assume(guest, "far").status};
  };
  EXPECT_THAT(after(TenantOrder::SUSPEND, "one"), ElementsAre(403, 403, 200, 403));
  EXPECT_THAT(after(TenantOrder::RESUME, "one"), ElementsAre(200, 200, 200, 200));
  EXPECT_THAT(after(TenantOrder::SUSPEND, "two"), ElementsAre(403, 403, 403, 403));
}

// ---- replication ----

class RightsOfReplication : public Rights {
protected:
  RightsOfReplication() {
    world.make_role();
    world.make_versioned(first_site, "data");
    world.make_versioned(first_site, "copy");
    world.must(first_site, "PUT",
               "/data?replication=", replication_configuration(replication_rule("copy")));
  }
  void deny(const std::string& bucket, const std::string& action) {
    set_policy(
        bucket,
        statement_of(
            "Deny", action,
            R"("Principal": {"AWS": "arn:aws:iam::000000000000:role/copier"}, "Resource": "*")"));
  }
  std::string outcome_of(const std::string& key, const header_list& headers) {
    world.must(first_site, "PUT", "/data/" + key, "x", headers);
    world.time().run_for(5s);
    return header_of(world.must(first_site, "HEAD", "/data/" + key), "x-amz-replication-status");
  }
  std::string tag_of_replica(const std::string& key) {
    return element_of(world.must(first_site, "GET", "/copy/" + key + "?tagging=").body, "Value");
  }
  const header_list tagged{{"x-amz-tagging", "team=first"}};
};

TEST_F(RightsOfReplication, ADenyOfReplicateTagsLeavesTheDestinationsTagsAlone) {
  EXPECT_EQ(outcome_of("before", tagged), "COMPLETED");
  deny("copy", "s3:ReplicateTags");
  world.must(first_site, "DELETE", "/data/before?tagging=");
  EXPECT_EQ(outcome_of("after", tagged), "COMPLETED");
  EXPECT_EQ(tag_of_replica("before"), "first");
  EXPECT_EQ(tag_of_replica("after"), "");
}

TEST_F(RightsOfReplication, ADenyAtTheSourceKeepsWhatItNames) {
  deny("data", "s3:GetObjectVersionTagging");
  EXPECT_EQ(outcome_of("plain", {}), "COMPLETED");
  EXPECT_EQ(outcome_of("tagged", tagged), "FAILED");
}

// ---- names that are used again ----

class RightsOfHeirs : public Rights {
protected:
  /// The role "kept" trusts alice, and "stale" an earlier bob.
  RightsOfHeirs() {
    world.must_iam(world.root(), "CreateUser", {{"UserName", "bob"}});
    world.add_role(world.plain, "kept", own_alice);
    world.add_role(world.plain, "stale", "000000000000:user/bob");
    world.must_iam(world.root(), "DeleteUser", {{"UserName", "bob"}});
    heir = {world.add_user("bob")};
    world.time().run_for(3s);
  }
  /// Returns the status for alice and for the new bob.
  std::vector<int> assumptions(virtual_cluster& in, const node_id& through) {
    std::vector<int> all;
    for (auto one : {std::pair{world.alice.keys, "kept"}, {heir.keys, "stale"}}) {
      auto& keys = one.first;
      keys.service = "sts";
      keys.region = through == "w1" ? second_site : first_site;
      const auto call = world.query_call(
          std::string(
              "Action=AssumeRole&RoleSessionName=job&RoleArn=arn:aws:iam::000000000000:role/") +
          one.second);
      all.push_back(wait_for_callback<virtual_cluster::answer>(in, [&](auto done) {
                      in.send_as(keys, through, "POST", "/", "", call.body, done, call.headers);
                    }).status);
    }
    return all;
  }

  signer heir;
};

TEST_F(RightsOfHeirs, ARegionThatLeavesDoesNotTrustTheHeirAndCannotJoinWithIt) {
  world.order_region(second_site, "leave");
  EXPECT_THAT(assumptions(world, "w1"), ElementsAre(200, 403));

  // With nothing in common, only the trust policy stands in the way of a join.
  world.order_region(first_site, "revoke", second_site);
  const auto at_home = [&](const std::string& form) { world.iam("Action=" + form); };
  for (const std::string role : {"kept", "stale"}) {
    at_home("DeleteRolePolicy&PolicyName=own&RoleName=" + role);
    at_home("DeleteRole&RoleName=" + role);
  }
  at_home("DeleteUserPolicy&PolicyName=own&UserName=alice");
  for (const auto& [name, who] :
       {std::pair<std::string, signer>{"alice", world.alice}, {"bob", heir}}) {
    at_home("DeleteAccessKey&UserName=" + name + "&AccessKeyId=" + who.keys.access_key);
    at_home("DeleteUser&UserName=" + name);
  }
  const auto token = world.order_region(first_site, "invite", second_site).token();
  EXPECT_THAT([&] { world.order_region(second_site, "join", token); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr("namesakes")));

  auto in_second = world.root();
  in_second.region = second_site;
  const auto shared = statement_of(
      "Allow", "s3:ListBucket",
      R"("Resource": "*", "Principal": {"AWS": "arn:aws:iam::000000000000:user/bob"})");
  ASSERT_EQ(world.as(in_second, second_site, "PUT", "/west", "").status, 200);
  ASSERT_EQ(world.as(in_second, second_site, "PUT", "/west?policy=", policy_with(shared)).status,
            204);
  in_second.service = "iam";
  const auto change =
      world.query_call("Action=UpdateAssumeRolePolicy&RoleName=stale&PolicyDocument=" +
                       policy_with(statement_of(
                           "Allow", "sts:*", R"("Principal": {"Service": "s3.amazonaws.com"})")));
  ASSERT_EQ(world.request({in_second}, change, "w1").status, 200);
  world.order_region(second_site, "join", token);
  world.time().run_for(5s);
  EXPECT_THAT(assumptions(world, "w1"), ElementsAre(200, 403));
  EXPECT_EQ(world.request(heir, {"GET", "/west"}, "w1").status, 200);
}

/// An archive that outlives the cluster. Only one virtual cluster may exist at a time.
class RightsOfBackups : public testing::Test {
protected:
  /// Calls go to the nodes of one region.
  struct region_porters : virtual_surroundings {
    region_porters(virtual_cluster& of, node_id node)
        : virtual_surroundings(of), through(std::move(node)) {}
    result<v1::PorterAnswer> call(const v1::PorterCall& what) override {
      return wait_for_callback<result<v1::PorterAnswer>>(cluster(), [&](auto done) {
        cluster().time().system().spawn(
            [porter = cluster().porter(through), what, done](caf::event_based_actor* self) {
              ask(
                  self, porter, 50s, what, [done](const v1::PorterAnswer& said) { done(said); },
                  [done](const caf::error&) { done(ec::unavailable); });
            });
      });
    }
    node_id through;
  };

  void take(virtual_cluster& of, const node_id& through) {
    region_porters porters(of, through);
    archive.emplace(backup::archive::open_or_make(*shelf, {}, porters));
    saved = backup::take_backup(porters, *archive, {}).saved;
  }
  virtual_cluster& new_cluster() {
    auto& made = fresh.emplace(2, three_nodes);
    made.sealing_keys().push_back(made.sealing_keys(false).front());
    made.start_all();
    EXPECT_TRUE(made.wait_until_ready(30s));
    made.time().run_for(3s);
    return made;
  }
  virtual_cluster::answer query(credentials who, const std::string& service,
                                const std::string& form) {
    who.service = service;
    const auto call = rights_world::query_call("Action=" + form);
    return wait_for_callback<virtual_cluster::answer>(*fresh, [&](auto done) {
      fresh->send_as(who, "n1", "POST", "/", "", call.body, done, call.headers);
    });
  }
  credentials new_user(const std::string& name) {
    query(fresh->root(), "iam", "CreateUser&UserName=" + name);
    const auto key = query(fresh->root(), "iam", "CreateAccessKey&UserName=" + name).body;
    return {element_of(key, "AccessKeyId"), element_of(key, "SecretAccessKey")};
  }

  std::unique_ptr<backup::shelf> shelf =
      backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive");
  std::optional<backup::archive> archive;
  v1::SavedCluster saved;
  std::optional<virtual_cluster> fresh;
};

TEST_F(RightsOfBackups, ABucketThatIsRestoredElsewhereIsClosedToNamesakes) {
  {
    rights_world old;
    old.share_bucket(old.plain, {"arn:aws:iam::" + own_alice});
    take(old, "n1");
  }
  auto& cluster = new_cluster();
  const auto namesake = new_user("alice");
  virtual_surroundings porters(cluster);
  EXPECT_FALSE(
      backup::restore_bucket(porters, {*archive, saved}, "of-default", "of-default").is_complete());
  EXPECT_THAT(porters.told(), Contains(HasSubstr("allows \"alice\" nothing")));
  const auto read = [&](const credentials& who) {
    return wait_for_callback<virtual_cluster::answer>(
               cluster,
               [&](auto done) {
                 cluster.send_as(who, "n1", "GET", "/of-default/data", "", "", done);
               })
        .status;
  };
  EXPECT_EQ(read(cluster.root()), 200);
  EXPECT_EQ(read(namesake), 403);
}

TEST_F(RightsOfBackups, ABucketThatIsRestoredElsewhereStillDeniesARenamedUser) {
  credentials alice;
  {
    rights_world old;
    alice = old.alice.keys;
    old.must_as(old.root(), "PUT", "/of-default?policy=",
                policy_with(statement_of("Deny", "s3:GetObject",
                                         R"("Resource": "*", "Principal": {"AWS": "alice"})")));
    old.must_iam(old.root(), "UpdateUser", {{"UserName", "alice"}, {"NewUserName", "alicia"}});
    take(old, "n1");
  }
  auto& cluster = new_cluster();
  virtual_surroundings porters(cluster);
  const auto send = [&](const credentials& who, const char* method, const char* path) {
    return wait_for_callback<virtual_cluster::answer>(
               cluster, [&](auto done) { cluster.send_as(who, "n1", method, path, "", "", done); })
        .status;
  };
  backup::restore_all(porters, {*archive, saved});
  EXPECT_EQ(send(alice, "GET", "/of-default/data"), 403);
  ASSERT_EQ(send(cluster.root(), "DELETE", "/of-default/data"), 204);
  ASSERT_EQ(send(cluster.root(), "DELETE", "/of-default"), 204);
  backup::restore_bucket(porters, {*archive, saved}, "of-default", "of-default");
  EXPECT_EQ(send(alice, "GET", "/of-default"), 200);
  EXPECT_EQ(send(alice, "GET", "/of-default/data"), 403);
}

TEST_F(RightsOfBackups, ARegionThatIsRestoredAloneTrustsTheSameUsers) {
  credentials alice, heir;
  {
    rights_world old;
    for (const std::string name : {"bob", "carol"}) {
      old.must_iam(old.root(), "CreateUser", {{"UserName", name}});
      old.add_role(old.plain, name, "000000000000:user/" + name);
      old.must_iam(old.root(), "DeleteUser", {{"UserName", name}});
    }
    old.add_role(old.plain, "alice", own_alice);
    alice = old.alice.keys;
    heir = old.add_user("bob");
    old.time().run_for(3s);
    take(old, "w1");
  }
  virtual_surroundings porters(new_cluster());
  backup::restore_all(porters, {*archive, saved});
  const std::string assuming =
      "AssumeRole&RoleSessionName=job&RoleArn=arn:aws:iam::000000000000:role/";
  EXPECT_EQ(query(alice, "sts", assuming + "alice").status, 200);
  EXPECT_EQ(query(heir, "sts", assuming + "bob").status, 403);
  EXPECT_EQ(query(new_user("carol"), "sts", assuming + "carol").status, 403);
}

TEST(RightsOfTargets, ATargetThatHasPassedToAnotherAccountGetsNoEventsOfFormerRules) {
  const std::string admitted = "accounts = ['000000000000']";
  rights_world world(
      1, "[[target]]\nname = 'hook'\nurl = 'amqp://127.0.0.1'\nbuckets = ['*']\n" + admitted);
  const auto said = put_notifications(world, "of-default", notification_rule("hook"));
  ASSERT_EQ(said.status, 200) << said.body;
  world.change_file(admitted, "accounts = ['111111111111']");
  const auto heard = std::make_shared<int>(0);
  world.targets().consumer = [heard](const std::string&, const outlets::message&) {
    return ++*heard > 0;
  };
  world.must(first_site, "PUT", "/of-default/private", "x");
  world.time().run_for(5s);
  EXPECT_EQ(*heard, 0);
  world.change_file("buckets = ['*']", "buckets = ['other']");
  world.time().run_for(5s);
  EXPECT_EQ(*heard, 0) << "the target does not admit the bucket";
  world.change_file(admitted, admitted);
  world.time().run_for(5s);
  EXPECT_EQ(*heard, 1) << "the event has waited";
}

}  // namespace
}  // namespace dunlin::testkit::rights_test
