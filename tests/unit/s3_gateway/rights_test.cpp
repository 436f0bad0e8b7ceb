// Rights as AWS reads them: the account, readers without a key, conditions, what a request implies.
#include "runtime/crypto/hash.hpp"
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Rights : public BucketTest {
protected:
  Rights() { write("k", "x"); }
  seen put_policy(const texts& statements) {
    return root.put("/bucket?policy", policy_json(statements));
  }
  /// On the bucket and all in it.
  static std::string rule(const std::string& effect, const std::string& principal,
                          const std::string& action, const std::string& condition = "{}") {
    return R"("Effect":")" + effect + R"(","Principal":)" + principal + R"(,"Action":")" + action +
           R"(","Resource":["arn:aws:s3:::bucket","arn:aws:s3:::bucket/*"],"Condition":)" +
           condition;
  }
  seen block(const std::string& what) {
    return root.put("/bucket?publicAccessBlock",
                    in("PublicAccessBlockConfiguration", in(what, "true")));
  }
  std::string is_public() { return element(root.get("/bucket?policyStatus").body, "IsPublic"); }
  const std::string all = R"("*")", of_alice = R"({"AWS":"arn:aws:iam::000000000000:user/alice"})";
};

}  // namespace

TEST_F(Rights, BucketsBelongToTheAccountNotToWhoMadeThem) {
  let_alice(R"("s3:CreateBucket","s3:ListAllMyBuckets")");
  EXPECT_EQ(alice.put("/made").status, 200);
  EXPECT_EQ(alice.put("/made/k", "x").status, 403);
  for (auto* who : {&root, &alice})
    EXPECT_EQ(elements(who->get("/").body, "Name"), (texts{"bucket", "made"}));
  EXPECT_EQ(root.head("/made", {{"x-amz-expected-bucket-owner", "000000000000"}}).status, 200);
}

TEST_F(Rights, WhoMadeABucketUnderTheFirstReleaseKeepsItUntilTheRootUserEndsThat) {
  world.add_bucket("hers", "alice");
  const auto enforced =
      in("OwnershipControls", in("Rule", in("ObjectOwnership", "BucketOwnerEnforced")));
  EXPECT_EQ(alice.put("/hers?ownershipControls", enforced).status, 200);
  EXPECT_EQ(alice.put("/hers/k", "x").status, 200);
  EXPECT_EQ(root.put("/hers?ownershipControls", enforced).status, 200);
  EXPECT_EQ(alice.get("/hers/k").status, 403);
}

TEST_F(Rights, APolicyOpensObjectsToReadersWithoutAKeyUnlessTheBucketBlocksThat) {
  EXPECT_EQ(anybody.get("/bucket/k").code(), "AccessDenied");
  EXPECT_EQ(put_policy({rule("Allow", all, "s3:GetObject")}).status, 204);
  EXPECT_EQ(is_public(), "true");
  EXPECT_EQ(anybody.get("/bucket/k").body, "x");
  EXPECT_EQ(anybody.get("/bucket/k?response-content-type=text/html").code(), "InvalidRequest");
  for (const auto& got : {anybody.get("/bucket"), anybody.get("/bucket/none"),
                          anybody.put("/bucket/k", "y"), anybody.get("/"), anybody.put("/new")})
    EXPECT_EQ(got.code(), "AccessDenied");
  EXPECT_EQ(block("RestrictPublicBuckets").status, 200);
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
  block("BlockPublicPolicy");
  EXPECT_EQ(element(root.get("/bucket?publicAccessBlock").body, "BlockPublicPolicy"), "true");
  EXPECT_EQ(put_policy({rule("Allow", all, "s3:GetObject")}).code(), "AccessDenied");
  EXPECT_EQ(put_policy({rule("Allow", all, "s3:GetObject",
                             R"({"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}})")})
                .status,
            204);
  EXPECT_EQ(is_public(), "false");
  EXPECT_EQ(anybody.send({.target = "/bucket/k", .peer = "[::ffff:10.1.2.3]:4"}).status, 200);
  EXPECT_EQ(anybody.send({.target = "/bucket/k", .peer = "11.1.2.3:4"}).status, 403);
}

TEST_F(Rights, EachUserGetsTheFolderOfItsName) {
  const auto home = policy_json(
      {R"("Effect":"Allow","Action":"s3:*Object","Resource":"arn:aws:s3:::bucket/home/${aws:username}/*")",
       R"("Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::bucket",)"
       R"("Condition":{"StringLike":{"s3:prefix":"home/${aws:username}/*"}})"});
  world.put_policy("alice", "home", home);
  EXPECT_EQ(alice.put("/bucket/home/alice/k", "x").status, 200);
  EXPECT_EQ(alice.put("/bucket/home/bob/k", "x").status, 403);
  EXPECT_EQ(alice.get("/bucket?prefix=home/alice/").status, 200);
  EXPECT_EQ(alice.get("/bucket?prefix=home/").status, 403);
  EXPECT_EQ(alice.get("/bucket").status, 403);
  EXPECT_EQ(alice.get("/bucket/home/alice/none").status, 404);
}

TEST_F(Rights, ConditionsSeeTransportHeadersAndTags) {
  let_alice(R"("s3:*")");
  put_policy({rule("Deny", of_alice, "s3:*", R"({"Bool":{"aws:SecureTransport":false}})")});
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
  EXPECT_EQ(alice.send({.target = "/bucket/k", .secure = true}).status, 200);
  put_policy({rule("Deny", all, "s3:PutObject",
                   R"({"StringNotEquals":{"s3:x-amz-server-side-encryption":"AES256"}})")});
  EXPECT_EQ(alice.put("/bucket/l", "x").status, 403);
  EXPECT_EQ(alice.put("/bucket/l", "x", {{"x-amz-server-side-encryption", "AES256"}}).status, 200);
  put_policy({rule("Allow", all, "s3:GetObject",
                   R"({"StringEquals":{"s3:ExistingObjectTag/shown":"yes"}})"),
              rule("Deny", of_alice, "s3:PutObjectTagging",
                   R"({"ForAnyValue:StringEquals":{"s3:RequestObjectTagKeys":"shown"}})")});
  EXPECT_EQ(bob.get("/bucket/k").status, 403);
  EXPECT_EQ(alice.put("/bucket/k?tagging", tagging_xml(tag_xml("shown", "yes"))).status, 403);
  EXPECT_EQ(alice.put("/bucket/k", "x", {{"x-amz-tagging", "shown=yes"}}).status, 403);
  EXPECT_EQ(alice.put("/bucket/k?tagging", tagging_xml(tag_xml("other", "yes"))).status, 200);
  write("k", "open", {{"x-amz-tagging", "shown=yes"}});
  EXPECT_EQ(bob.get("/bucket/k").body, "open");
}

TEST_F(Rights, NoOtherObjectIsServedThanThatWhoseTagsAllowedIt) {
  put_policy({rule("Allow", all, "s3:GetObject",
                   R"({"StringEquals":{"s3:ExistingObjectTag/shown":"yes"}})")});
  write("k", "open", {{"x-amz-tagging", "shown=yes"}});
  world.before_open_read = [&] {
    world.pages.clear();
    write("k", "secret");
  };
  EXPECT_EQ(bob.get("/bucket/k").status, 403);
}

TEST_F(Rights, TheAccountAndNotPrincipalAreReadAsAwsReadsThem) {
  const std::string account = R"({"AWS":"000000000000"})";
  put_policy({rule("Allow", account, "s3:GetObject")});
  EXPECT_EQ(alice.get("/bucket/k").status, 403) << "its users need an Allow of their own";
  put_policy({rule("Deny", account, "s3:GetObject")});
  EXPECT_EQ(root.get("/bucket/k").status, 403);
  put_policy(
      {rule("Allow", all, "s3:GetObject"),
       R"("Effect":"Deny","NotPrincipal":{"AWS":["alice","arn:aws:iam::000000000000:root"]},"Action":"s3:*","Resource":"*")"});
  EXPECT_EQ((std::vector{root.get("/bucket/k").status, alice.get("/bucket/k").status,
                         bob.get("/bucket/k").status, anybody.get("/bucket/k").status}),
            (std::vector{200, 200, 403, 403}));
}

TEST_F(Rights, AUserMadeAnewGetsNothingThatTheOldOneHad) {
  put_policy({rule("Allow", of_alice, "s3:GetObject")});
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
  world.at_root([](v1::Command& command) {
    command.mutable_delete_access_key()->set_user("alice");
    command.mutable_delete_access_key()->set_access_key("AKEY");
  });
  world.at_root([](v1::Command& command) { command.mutable_delete_user()->set_name("alice"); });
  world.add_user("alice", "AKEY", "asecret");
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
  put_policy({rule("Allow", of_alice, "s3:GetObject")});
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
}

TEST_F(Rights, NobodyLearnsWhatIsThereWithoutTheRightToListOrRead) {
  let_alice(R"("s3:GetObject")");
  EXPECT_EQ(alice.get("/bucket/none").code(), "AccessDenied");
  let_alice(R"("s3:GetObject","s3:PutObject")");
  EXPECT_EQ(alice.put("/bucket/l", "", {{"x-amz-copy-source", "bucket/none"}}).code(),
            "AccessDenied");
  let_alice(R"("s3:GetObject","s3:ListBucket")");
  EXPECT_EQ(alice.get("/bucket/none").code(), "NoSuchKey");
  let_alice(R"("s3:PutObject","s3:DeleteObject")");
  EXPECT_EQ(alice.put("/bucket/k", "y", {{"If-Match", "guess"}}).status, 403);
  EXPECT_EQ(alice.remove("/bucket/k", {{"If-Match", "guess"}}).status, 403);
}

TEST_F(Rights, WhoBeganAnUploadMayListAndAbortIt) {
  let_alice(R"("s3:PutObject")");
  const auto hers =
      "/bucket/k?uploadId=" + element(alice.post("/bucket/k?uploads").body, "UploadId");
  EXPECT_EQ(element(element(alice.get(hers).body, "Initiator"), "ID"),
            "arn:aws:iam::000000000000:user/alice");
  EXPECT_EQ(bob.remove(hers).status, 403);
  EXPECT_EQ(alice.remove(begin_upload("k")).status, 403);
  EXPECT_EQ(alice.remove(hers).status, 204);
}

TEST_F(Rights, APolicyThatCanNeverMatchIsRefusedAndWhiteSpaceDoesNotCount) {
  for (
      const auto& statement :
      {rule("Deny", all, "s3:GetObjects"),
       rule("Deny", all, "s3:*", R"({"Bool":{"aws:SecureTransprt":"false"}})"),
       std::string(
           R"("Effect":"Deny","Principal":"*","Action":["s3:GetObject","s3:ListBucket"],"Resource":"arn:aws:s3:::bucket/*")")})
    EXPECT_EQ(put_policy({statement}).code(), "MalformedPolicy") << statement;
  EXPECT_EQ(put_policy({std::string(30'000, ' ') + rule("Allow", of_alice, "s3:GetObject")}).status,
            204);
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
}

TEST_F(Rights, ATokenOfRubbishWritesNothingIntoTheLog) {
  client stranger{world, "ASIA", "secret", crypto::base64(std::string(32, 's') + "\x0a\x01\xff")};
  testing::internal::CaptureStderr();
  EXPECT_EQ(stranger.get("/bucket/k").code(), "InvalidToken");
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST_F(Rights, AHeaderIsSignedOnce) {
  auto request = alice.sign({"GET", "/bucket/k"});
  auto& signature = request.headers.back().value;
  signature.insert(signature.find("host;"), "host;");
  EXPECT_EQ(alice.send_raw(request, "").code(), "AuthorizationHeaderMalformed");
  EXPECT_EQ(anybody
                .get("/bucket/k?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKEY/20150830/"
                     "us-east-1/s3/aws4_request"
                     "&X-Amz-Date=20150830T123600Z&X-Amz-Expires=9&X-Amz-SignedHeaders=host;a;host&"
                     "X-Amz-Signature=0")
                .code(),
            "AuthorizationQueryParametersError");
}

TEST_F(Rights, ErrorsSayRegionAndHostAndManyRefusalsAreNoOverload) {
  world.options.host_id = "n2";
  const auto refused = alice.get("/bucket/k");
  EXPECT_EQ(refused.header("x-amz-bucket-region"), "us-east-1");
  EXPECT_EQ(element(refused.body, "HostId"), "n2");
  world.set_mode(cache_mode::bounded);
  for (int i = 0; i < 100; ++i)
    alice.get("/bucket/k");
  EXPECT_NE(alice.get("/bucket/k").body.find("not overloaded"), std::string::npos);
}

}  // namespace dunlin::s3::test
