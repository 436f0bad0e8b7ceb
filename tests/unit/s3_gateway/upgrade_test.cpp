// Today's gateway before partitions that still take the first release's commands only.
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Upgrade : public BucketTest {
protected:
  Upgrade() : BucketTest(0) {}
  const http::header crc32{"x-amz-checksum-crc32", "y/Q5Jg=="};
};

}  // namespace

TEST_F(Upgrade, WhatClientsSendUnaskedGoesOn) {
  write("k", "123456789", {crc32});
  write("k", "",
        {{"x-amz-copy-source", "bucket/k"},
         {"x-amz-metadata-directive", "REPLACE"},
         {"x-amz-meta-a", "1"}});
  EXPECT_EQ(root.get("/bucket/k?versionId=null").header("x-amz-meta-a"), "1");
  EXPECT_EQ(root.remove("/bucket/k?versionId=null").status, 204);
  EXPECT_EQ(root.get("/bucket/k").status, 404);
  EXPECT_EQ(root.get("/bucket?versioning").status, 200);
  const auto upload = begin_upload("k", {{"x-amz-checksum-algorithm", "CRC32"}});
  const auto part = put_part(upload, 1, "123456789", {crc32}, "CRC32");
  EXPECT_EQ(element(part, "ChecksumCRC32"), "") << "it is not kept, so it must not be named later";
  world.upgrade();
  EXPECT_EQ(complete(upload, part).status, 200);
}

TEST_F(Upgrade, WhatCouldNotBeKeptIsRefusedUntilThen) {
  const headers sealed{{"x-amz-server-side-encryption", "AES256"}};
  for (const auto& got : {set_versioning("Enabled"), root.put("/bucket/k", "x", sealed),
                          root.post("/bucket/k?uploads", "", sealed),
                          root.put("/bucket/k", "x", {{"x-amz-tagging", "a=1"}})}) {
    EXPECT_EQ(got.status, 501);
    EXPECT_NE(got.body.find("finish the upgrade"), std::string::npos);
  }
  EXPECT_EQ(root.get("/bucket/k").status, 404);
  world.upgrade();
  EXPECT_EQ(set_versioning("Enabled").status, 200);
}

TEST_F(Upgrade, OpensNoBucketWhosePolicyMeantAllUsers) {
  write("k", "x");
  const auto to_all = policy_json(
      {R"("Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/*")"});
  EXPECT_EQ(root.put("/bucket?policy", to_all).status, 204);
  world.upgrade();
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
  EXPECT_EQ(anybody.get("/bucket/k").status, 403);
  EXPECT_EQ(element(root.get("/bucket?policyStatus").body, "IsPublic"), "false");
  root.put("/bucket?policy", to_all);
  EXPECT_EQ(anybody.get("/bucket/k").status, 200);
}

}  // namespace dunlin::s3::test
