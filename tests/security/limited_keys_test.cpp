// An access key with a policy and an expiry of its own never gets more than both allow.
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/times.hpp"
#include "tests/security/rights_world.hpp"

namespace dunlin::testkit {
namespace {

class LimitedKeys : public testing::Test {
protected:
  void SetUp() override {
    world.give_policy(world.plain, "User", "alice", statement_of("Allow", "*"));
    world.must_as(world.root(), "PUT", "/reports");
    world.must_as(world.root(), "PUT", "/reports/a", "text");
  }

  signer limited_key(const std::string& statements, std::int64_t lifetime_ms = 86'400'000) {
    const auto made = world.must_iam(world.root(), "CreateLimitedAccessKey",
                                     {{"UserName", "alice"},
                                      {"PolicyDocument", policy_with(statements)},
                                      {"Expiration", s3::iso_time(world.wall_ms() + lifetime_ms)}});
    return {{element_of(made, "AccessKeyId"), element_of(made, "SecretAccessKey")}};
  }
  rights_world::answer call(signer who, const std::string& service, const std::string& form) {
    who.keys.service = service;
    return world.request(who, rights_world::query_call("Action=" + form));
  }
  int get(const signer& who) { return world.request(who, {"GET", "/reports/a"}).status; }
  int put(const signer& who) { return world.request(who, {"PUT", "/reports/b", "x"}).status; }

  rights_world world;
};

TEST_F(LimitedKeys, BothPoliciesMustAllowARequestWhateverTheBucketGrants) {
  const auto key = limited_key(statement_of("Allow", "s3:GetObject") + "," +
                               statement_of("Allow", "sts:GetFederationToken"));
  const auto session = rights_world::session_in(call(key, "sts", "GetSessionToken"));
  const auto federated = rights_world::session_in(
      call(key, "sts",
           "GetFederationToken&Name=job&Policy=" +
               s3::percent_encode(policy_with(statement_of("Allow", "*")), false)));
  for (const auto& who : {key, session, federated}) {
    EXPECT_EQ(get(who), 200);
    EXPECT_EQ(put(who), 403);
  }
  world.give_policy(world.plain, "User", "alice", statement_of("Deny", "s3:GetObject"));
  world.must_as(world.root(), "PUT", "/reports?policy=",
                policy_with(statement_of(
                    "Allow", "s3:*", R"("Principal": "*", "Resource": "arn:aws:s3:::reports/*")")));
  EXPECT_EQ(put(world.alice), 200);
  for (const auto& who : {key, session, federated}) {
    EXPECT_EQ(get(who), 403);
    EXPECT_EQ(put(who), 403);
  }
}

TEST_F(LimitedKeys, ItGetsNoOtherKeyAndNoRole) {
  world.add_role(world.plain, "admin", "000000000000:user/alice");
  const auto key = limited_key(statement_of("Allow", "*"));
  const auto session = rights_world::session_in(call(key, "sts", "GetSessionToken"));
  EXPECT_EQ(world.assume(world.alice, "admin").status, 200);
  EXPECT_EQ(call(world.alice, "iam", "CreateLimitedAccessKey").status, 200);
  for (const auto& who : {key, session}) {
    EXPECT_EQ(world.assume(who, "admin").status, 403);
    EXPECT_EQ(call(who, "iam", "CreateAccessKey").status, 403);
    EXPECT_EQ(call(who, "iam", "CreateLimitedAccessKey").status, 403);
    EXPECT_EQ(call(who, "sts", "GetCallerIdentity").status, 200);
  }
  const std::string chosen =
      "ImportAccessKey&UserName=alice&AccessKeyId=mine&SecretAccessKey=my-secret";
  EXPECT_EQ(call(key, "iam", chosen).status, 403);
  for (const auto* denied : {"iam:ImportAccessKey", "iam:CreateAccessKey", "iam:DeleteAccessKey"}) {
    world.give_policy(world.plain, "User", "alice",
                      statement_of("Allow", "*") + "," + statement_of("Deny", denied));
    EXPECT_EQ(call(world.alice, "iam", chosen).status, 403) << denied;
  }
  EXPECT_EQ(call(world.alice, "iam", chosen + "&Keep=true").status, 200);
  EXPECT_EQ(call({world.root()}, "iam", "CreateLimitedAccessKey").status, 400);
}

TEST_F(LimitedKeys, ItsSessionsEndWithItsStatusAndItsExpiry) {
  const auto key = limited_key(statement_of("Allow", "*"), 20'000);
  const auto session = rights_world::session_in(call(key, "sts", "GetSessionToken"));
  for (const auto& [status, expected] : {std::pair{"Inactive", 403}, {"Active", 200}}) {
    world.must_iam(
        world.root(), "UpdateAccessKey",
        {{"UserName", "alice"}, {"AccessKeyId", key.keys.access_key}, {"Status", status}});
    EXPECT_EQ(get(key), expected);
    EXPECT_EQ(get(session), expected);
  }
  world.time().run_for(21s);
  EXPECT_EQ(get(key), 403);
  EXPECT_EQ(get(session), 403);
}

}  // namespace
}  // namespace dunlin::testkit
