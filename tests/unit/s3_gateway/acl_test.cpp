// U2: ACLs, object ownership, and the two settings of the public access block that concern ACLs.
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Acls : public BucketTest {
protected:
  Acls() { EXPECT_EQ(own("ObjectWriter").status, 200); }
  seen own(const std::string& mode) {
    return root.put("/bucket?ownershipControls",
                    in("OwnershipControls", in("Rule", in("ObjectOwnership", mode))));
  }
  void block(const std::string& setting) {
    ASSERT_EQ(root.put("/bucket?publicAccessBlock",
                       in("PublicAccessBlockConfiguration", in(setting, "true")))
                  .status,
              200);
  }
  static headers canned(const std::string& name) { return {{"x-amz-acl", name}}; }
  std::string owner_of(const std::string& path) {
    return element(root.get(path + "?acl").body, "ID");
  }
  const headers open = canned("public-read");
  const std::string all_users = R"(uri="http://acs.amazonaws.com/groups/global/AllUsers")";
};

}  // namespace

TEST_F(Acls, EachGroupGetsOnlyThePermissionThatItIsGranted) {
  write("public", "x", open);
  write("members", "x", canned("authenticated-read"));
  write("private", "x");
  write("shown", "x", {{"x-amz-grant-read-acp", all_users}});
  write("given", "x", {{"x-amz-grant-write-acp", all_users}});
  for (const auto& got : {anybody.get("/bucket/public"), alice.get("/bucket/public"),
                          alice.get("/bucket/members"), anybody.get("/bucket/shown?acl")})
    EXPECT_EQ(got.status, 200);
  for (const auto& got :
       {anybody.get("/bucket/members"), alice.get("/bucket/private"),
        anybody.get("/bucket/public?acl"), anybody.get("/bucket/public?tagging"),
        anybody.get("/bucket/shown"), anybody.get("/bucket"), anybody.get("/bucket/none"),
        anybody.put("/bucket/given", "y"), anybody.put("/bucket/public?acl", "", open),
        anybody.remove("/bucket/public")})
    EXPECT_EQ(got.status, 403);
  EXPECT_EQ(anybody.put("/bucket/given?acl", "", open).status, 200);
  EXPECT_EQ(anybody.get("/bucket/given").status, 200);
}

TEST_F(Acls, APublicBucketIsListedButItsObjectsStayPrivate) {
  write("k", "x");
  EXPECT_EQ(root.put("/bucket?acl", "", open).status, 200);
  EXPECT_EQ(element(anybody.get("/bucket").body, "Key"), "k");
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  EXPECT_EQ(anybody.get("/bucket/none").status, 404);
  EXPECT_EQ(own("BucketOwnerEnforced").code(), "InvalidBucketAclWithObjectOwnership");
}

TEST_F(Acls, AnAclBelongsToOneVersionAndIsNotCopied) {
  write("self", "x", open);
  root.put("/bucket/self", "",
           {{"x-amz-copy-source", "bucket/self"}, {"x-amz-metadata-directive", "REPLACE"}});
  EXPECT_EQ(anybody.get("/bucket/self").status, 403);
  set_versioning("Enabled");
  const auto first = "/bucket/k?versionId=" + write("k", "1", open);
  write("k", "2");
  write("copy", "", {{"x-amz-copy-source", first}});
  EXPECT_EQ(anybody.get(first).body, "1");
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  EXPECT_EQ(anybody.get("/bucket/copy").status, 403);
  EXPECT_EQ(root.put(first + "&acl", "", canned("private")).status, 200);
  EXPECT_EQ(anybody.get(first).status, 403);
  const auto upload = begin_upload("parts", open);
  complete(upload, put_part(upload, 1, "3"));
  EXPECT_EQ(anybody.get("/bucket/parts").body, "3");
}

TEST_F(Acls, ADenialTheBlockAndEnforcedOwnershipEachOverruleAGrant) {
  write("k", "x", open);
  block("BlockPublicAcls");
  for (const auto* target : {"/bucket/new", "/bucket/k?acl", "/bucket?acl"})
    EXPECT_EQ(root.put(target, "", canned("authenticated-read")).status, 403);
  EXPECT_EQ(anybody.get("/bucket/k").status, 200);
  block("IgnorePublicAcls");
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  block("RestrictPublicBuckets");
  own("BucketOwnerEnforced");
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  own("ObjectWriter");
  EXPECT_EQ(anybody.get("/bucket/k").status, 200);
  root.put(
      "/bucket?policy",
      policy_json(
          {R"("Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/*")"}));
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  EXPECT_EQ(alice.get("/bucket/k").status, 403);
}

TEST_F(Acls, AnAnonymousWriterReplacesOnlyAnonymousObjects) {
  write("ours", "x");
  root.put("/bucket?acl", "", canned("public-read-write"));
  EXPECT_EQ(anybody.put("/bucket/theirs", "1").status, 200);
  EXPECT_EQ(owner_of("/bucket/theirs"), "65a011a29cdf8ec533ec3d1ccaae921c");
  EXPECT_EQ(anybody.put("/bucket/theirs", "2").status, 200);
  EXPECT_EQ(anybody.remove("/bucket/theirs").status, 204);
  EXPECT_EQ(anybody.put("/bucket/ours", "y").status, 403);
  EXPECT_EQ(anybody.remove("/bucket/ours").status, 403);
  EXPECT_EQ(anybody.put("/bucket/copy", "", {{"x-amz-copy-source", "bucket/ours"}}).status, 403);
  world.before_execute = [&] { write("raced", "ours"); };
  EXPECT_EQ(anybody.put("/bucket/raced", "theirs").status, 412);
  own("BucketOwnerPreferred");
  anybody.put("/bucket/gift", "x", canned("bucket-owner-full-control"));
  EXPECT_EQ(owner_of("/bucket/gift"), owner_of("/bucket"));
  EXPECT_EQ(anybody.get("/bucket/gift").status, 403);
}

TEST_F(Acls, PublishingNeedsARightOfItsOwn) {
  let_alice(R"("s3:PutObject","s3:CreateBucket")");
  EXPECT_EQ(alice.put("/bucket/k", "x", canned("private")).status, 200);
  EXPECT_EQ(alice.put("/bucket/k", "x", open).status, 403);
  EXPECT_EQ(alice.put("/bucket/k?x-amz-acl=public-read", "x").status, 403);
  EXPECT_EQ(root.put("/new", "", open).code(), "InvalidBucketAclWithObjectOwnership");
  EXPECT_EQ(alice.put("/new", "", {{"x-amz-object-ownership", "ObjectWriter"}}).status, 403);
  world.options.ownership = v1::BucketAcls::ObjectWriter;
  EXPECT_EQ(alice.put("/new", "", open).status, 403);
  EXPECT_EQ(root.put("/new", "", open).status, 200);
  EXPECT_EQ(anybody.get("/new").status, 200);
}

TEST_F(Acls, ADocumentIsTakenAsItWasShownAndWrongOnesAreRefused) {
  write("k", "x", open);
  const auto shown = root.get("/bucket/k?acl").body;
  EXPECT_EQ(owner_of("/bucket").size(), 64u);
  EXPECT_EQ(root.put("/bucket?acl", shown).status, 200);
  EXPECT_EQ(root.get("/bucket?acl").body, shown);
  EXPECT_EQ(root.put("/bucket?acl").code(), "MissingSecurityHeader");
  EXPECT_EQ(root.put("/bucket?acl", shown, open).code(), "UnexpectedContent");
  EXPECT_EQ(root.put("/bucket?acl", "", canned("open")).code(), "InvalidArgument");
  for (const auto* grantee : {"id=alice", "uri=x", "nothing"})
    EXPECT_EQ(root.put("/bucket?acl", "", {{"x-amz-grant-read", grantee}}).code(),
              "InvalidArgument");
  std::string many = "id=root";
  for (int more = 0; more < 100; ++more)
    many += ",id=root";
  EXPECT_EQ(root.put("/bucket?acl", "", {{"x-amz-grant-read", many}}).code(), "MalformedACLError");
}

TEST_F(Acls, ASecondAttemptAtAReadIsJudgedAgain) {
  write("k", "public", open);
  world.before_open_read = [&] {
    world.pages.clear();
    write("k", "secret");
  };
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
}

}  // namespace dunlin::s3::test
