// GetFederationToken, and the IAM calls for identity providers, in two simulated regions.
#include "actors/s3_gateway/session.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/tenants/fixture.hpp"

namespace dunlin::testkit {
namespace {

class Federation : public Tenants {
protected:
  struct temporary {
    credentials keys;
    std::string token;
  };

  temporary federate(const credentials& who, iam_form form) {
    form["Name"] = "guest";
    const auto said = world.must_iam(who, "GetFederationToken", form);
    return {{element_of(said, "AccessKeyId"), element_of(said, "SecretAccessKey")},
            element_of(said, "SessionToken")};
  }

  int status_of(const temporary& who, const std::string& method, const std::string& target,
                const std::string& region = first_site) {
    return world.as(who.keys, region, method, target, "", {{"x-amz-security-token", who.token}})
        .status;
  }

  std::string call(temporary who, const std::string& service, const std::string& form) {
    who.keys.service = service;
    return world
        .as(who.keys, first_site, "POST", "/", form,
            {{"Content-Type", "application/x-www-form-urlencoded"},
             {"x-amz-security-token", who.token}})
        .body;
  }

  void let_alice(const std::string& statement) {
    world.must_iam(
        one.root, "PutUserPolicy",
        {{"UserName", "alice"}, {"PolicyName", "more"}, {"PolicyDocument", allowing(statement)}});
  }

  const std::string everything = allowing(R"("Action": "*", "Resource": "*")");
  const std::string reading = allowing(R"("Action": "s3:GetObject", "Resource": "*")");
};

TEST_F(Federation, KeysHaveOnlyTheRightsThatTheUserAndTheSessionPolicyShare) {
  world.allow_alice(one, false);
  const auto name_guest = [&](const std::string& name) {
    return world.call_iam(one.alice, "GetFederationToken", {{"Name", name}}).status;
  };
  EXPECT_EQ(name_guest("guest"), 403);
  let_alice(fmt::format(
      R"("Action": "sts:GetFederationToken", "Resource": "arn:aws:sts::{}:federated-user/guest")",
      one.account));
  EXPECT_EQ(name_guest("other"), 403);
  const auto reader = federate(one.alice, {{"Policy", reading}});
  EXPECT_EQ(status_of(reader, "GET", "/of-one/data"), 200);
  EXPECT_EQ(status_of(reader, "PUT", "/of-one/data"), 403);
  EXPECT_EQ(status_of(federate(one.alice, {{"Policy", everything}}), "PUT", "/new-bucket"), 403);
  EXPECT_EQ(status_of(federate(one.alice, {}), "GET", "/of-one/data"), 403);
  EXPECT_THAT(call(reader, "sts", "Action=GetCallerIdentity"), HasSubstr(":federated-user/guest"));
  world.must_iam(one.root, "DeleteAccessKey",
                 {{"UserName", "alice"}, {"AccessKeyId", one.alice.access_key}});
  EXPECT_EQ(status_of(reader, "GET", "/of-one/data"), 403);
}

TEST_F(Federation, KeysOfTheRootUserHaveNoneOfItsExemptions) {
  const auto reader = federate(one.root, {{"Policy", reading}});
  EXPECT_EQ(status_of(reader, "GET", "/of-one/data"), 200);
  EXPECT_EQ(status_of(reader, "DELETE", "/of-one?policy="), 403);
  const auto session = s3::read_session(reader.token, reader.keys.access_key);
  EXPECT_LE(session.end_ms() - session.issued_ms(), 3'600'000);
}

TEST_F(Federation, KeysCannotGetFurtherKeysOrUseIam) {
  world.must_iam(
      one.root, "CreateRole",
      {{"RoleName", "open"},
       {"AssumeRolePolicyDocument", allowing(R"("Action": "sts:AssumeRole", "Principal": "*")")}});
  const auto guest = federate(one.root, {{"Policy", everything}});
  for (const auto& form : std::vector<std::string>{
           "Action=GetSessionToken", "Action=GetFederationToken&Name=again",
           "Action=AssumeRole&RoleSessionName=me&RoleArn=arn:aws:iam::" + one.account +
               ":role/open"})
    EXPECT_EQ(element_of(call(guest, "sts", form), "Code"), "AccessDenied") << form;
  EXPECT_EQ(element_of(call(guest, "iam", "Action=ListUsers"), "Code"), "AccessDenied");
}

TEST(RestrictedSessions, HaveASealThatEarlierReleasesRefuse) {
  for (const auto restrict : {&v1::Session::set_federated, &v1::Session::set_account_provider}) {
    v1::Session session;
    const auto has_old_seal = [&] {
      const auto said = session.SerializeAsString();
      return s3::seal_session(session, "secret").token ==
             crypto::base64(crypto::hmac_sha256("secret", "token of a session " + said) + said);
    };
    EXPECT_TRUE(has_old_seal());
    (session.*restrict)(true);
    EXPECT_FALSE(has_old_seal());
  }
}

class AccountProviders : public Federation {
protected:
  std::string create(const credentials& who, const std::string& url, iam_form more = {}) {
    more["Url"] = url;
    return element_of(world.call_iam(who, "CreateOpenIDConnectProvider", more).body, "Code");
  }

  std::size_t rows_on(const node_id& node) {
    const auto rows = rows_of(*world.state(node, 0));
    return static_cast<std::size_t>(std::ranges::count_if(
        rows.of(table::users),
        [](const auto& row) { return accounts::local_name(row.first).starts_with("~oidc:"); }));
  }
};

TEST_F(AccountProviders, WrongInputIsRefusedAndTheNumberIsBounded) {
  for (const auto* url : {"", "http://login.invalid", "http://127.0.0.1:1", "https://ldap",
                          "https://aws", "https://login.invalid/?a=b", "https://me@login.invalid",
                          "https://login.invalid//", "https://login.invalid/a b"})
    EXPECT_EQ(create(one.root, url), "InvalidInput") << url;
  const std::string url = "https://login.invalid/";
  EXPECT_EQ(create(one.root, url, {{"ThumbprintList.member.1", "short"}}), "InvalidInput");
  EXPECT_EQ(create(one.root, url, {{"ClientIDList.member.1", ""}}), "InvalidInput");
  EXPECT_EQ(create(one.root, url), "");
  EXPECT_EQ(create(one.root, "https://login.invalid"), "EntityAlreadyExists");
  for (int number = 1; number < 100; ++number)
    ASSERT_EQ(create(one.root, url + std::to_string(number)), "");
  EXPECT_EQ(create(one.root, url + "100"), "LimitExceeded");
  EXPECT_EQ(create(two.root, url), "");
}

TEST_F(AccountProviders, AUserNeedsTheRightOnTheProvidersArn) {
  world.allow_alice(one, false);
  const auto arn = "arn:aws:iam::" + one.account + ":oidc-provider/login.invalid/a";
  let_alice(fmt::format(R"("Action": "iam:CreateOpenIDConnectProvider", "Resource": "{}")", arn));
  EXPECT_EQ(create(one.alice, "https://login.invalid/b"), "AccessDenied");
  EXPECT_EQ(create(one.alice, "https://login.invalid/a",
                   {{"Tags.member.1.Key", "team"}, {"Tags.member.1.Value", "blue"}}),
            "AccessDenied");
  EXPECT_EQ(create(one.alice, "https://login.invalid/a"), "");
  const iam_form it{{"OpenIDConnectProviderArn", arn}};
  EXPECT_EQ(world.call_iam(one.alice, "DeleteOpenIDConnectProvider", it).status, 403);
  EXPECT_EQ(world.call_iam(two.root, "DeleteOpenIDConnectProvider", it).status, 404);
  EXPECT_EQ(world.call_iam(one.root, "DeleteOpenIDConnectProvider", it).status, 200);
}

TEST_F(AccountProviders, TheyReachOtherRegionsAndEndWithTheirTenant) {
  ASSERT_EQ(create(one.root, "https://login.invalid"), "");
  world.time().run_for(3s);
  EXPECT_EQ(rows_on("w1"), 1U);
  world.must_as(one.root, "DELETE", "/of-one/data");
  world.must_as(one.root, "DELETE", "/of-one");
  world.must_tenants(tenant_order(TenantOrder::DELETE, "one"));
  world.time().run_for(3s);
  EXPECT_EQ(rows_on("n1") + rows_on("w1"), 0U);
}

}  // namespace
}  // namespace dunlin::testkit
