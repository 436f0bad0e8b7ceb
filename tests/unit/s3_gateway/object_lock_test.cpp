#include "actors/s3_gateway/times.hpp"
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class ObjectLock : public BucketTest {
protected:
  ObjectLock() {
    EXPECT_EQ(configure("").code(), "InvalidBucketState");
    set_versioning("Enabled");
    EXPECT_EQ(configure("").status, 200);
  }
  seen configure(const std::string& retention) {
    const auto rule = retention.empty() ? "" : in("Rule", in("DefaultRetention", retention));
    return root.put("/bucket?object-lock",
                    in("ObjectLockConfiguration", in("ObjectLockEnabled", "Enabled") + rule));
  }
  std::string in_days(int days) const { return iso_time(world.now_ms + days * a_day_ms); }
  /// Answers its target.
  std::string locked(const std::string& mode) {
    return "/bucket/k?versionId=" + write("k", "x",
                                          {{"x-amz-object-lock-mode", mode},
                                           {"x-amz-object-lock-retain-until-date", in_days(2)}});
  }
  int retain(const std::string& version, const std::string& mode, int days, headers with = {}) {
    return root
        .put(version + "&retention",
             in("Retention", in("Mode", mode) + in("RetainUntilDate", in_days(days))),
             std::move(with))
        .status;
  }
  const headers bypass{{"x-amz-bypass-governance-retention", "true"}};
};

}  // namespace

TEST_F(ObjectLock, ComplianceHoldsAgainstEverybodyUntilItsDate) {
  const auto version = locked("COMPLIANCE");
  EXPECT_EQ(root.head(version).header("x-amz-object-lock-retain-until-date"), in_days(2));
  EXPECT_EQ(root.remove(version, bypass).code(), "AccessDenied");
  EXPECT_EQ(retain(version, "COMPLIANCE", 1, bypass), 403);
  EXPECT_EQ(retain(version, "GOVERNANCE", 9, bypass), 403);
  EXPECT_EQ(root.put(version + "&retention", "<Retention/>", bypass).status, 403);
  EXPECT_EQ(retain(version, "COMPLIANCE", 3), 200);
  EXPECT_EQ(root.remove("/bucket/k").status, 204) << "a marker takes nothing away";
  world.now_ms += 3 * a_day_ms - 1;
  EXPECT_EQ(root.remove(version).status, 403);
  world.now_ms += 1;
  EXPECT_EQ(root.remove(version).status, 204);
}

TEST_F(ObjectLock, GovernanceGivesWayToWhoAsksAndMay) {
  const auto version = locked("GOVERNANCE");
  EXPECT_EQ(retain(version, "GOVERNANCE", 1), 403);
  EXPECT_EQ(retain(version, "GOVERNANCE", 1, bypass), 200);
  let_alice(R"("s3:DeleteObjectVersion")");
  EXPECT_EQ(alice.remove(version, bypass).status, 403);
  const auto many =
      in("Delete",
         in("Object", in("Key", "k") + in("VersionId", version.substr(version.find('=') + 1))));
  EXPECT_EQ(element(alice.post("/bucket?delete", many, bypass).body, "Code"), "AccessDenied");
  let_alice(R"("s3:DeleteObjectVersion","s3:BypassGovernanceRetention")");
  EXPECT_EQ(alice.remove(version).status, 403);
  EXPECT_EQ(elements(alice.post("/bucket?delete", many, bypass).body, "Deleted").size(), 1u);
  EXPECT_EQ(root.get(version).status, 404);
}

TEST_F(ObjectLock, ALegalHoldHasNoBypassAndNoEnd) {
  const auto version = "/bucket/k?versionId=" + write("k", "x");
  EXPECT_EQ(root.get(version + "&legal-hold").code(), "NoSuchObjectLockConfiguration");
  EXPECT_EQ(root.put(version + "&legal-hold", in("LegalHold", in("Status", "ON"))).status, 200);
  EXPECT_EQ(element(root.get(version + "&legal-hold").body, "Status"), "ON");
  EXPECT_EQ(root.remove(version, bypass).status, 403);
  root.put(version + "&legal-hold", in("LegalHold", in("Status", "OFF")));
  EXPECT_EQ(root.remove(version).status, 204);
}

TEST_F(ObjectLock, TheDefaultCountsByTheCalendarForPutsAndUploadsThatNameNone) {
  EXPECT_EQ(configure(in("Mode", "COMPLIANCE") + in("Years", "1")).status, 200);
  EXPECT_EQ(element(root.get("/bucket?object-lock").body, "Years"), "1");
  write("put", "x");
  const auto upload = begin_upload("parts");
  complete(upload, put_part(upload, 1, "x"));
  for (const std::string key : {"put", "parts"})
    EXPECT_EQ(element(root.get("/bucket/" + key + "?retention").body, "RetainUntilDate"),
              "2016-08-30T12:36:00.000Z");
  EXPECT_EQ(root.head(locked("GOVERNANCE")).header("x-amz-object-lock-mode"), "GOVERNANCE");
  const auto marker = root.remove("/bucket/put").header("x-amz-version-id");
  EXPECT_EQ(root.remove("/bucket/put?versionId=" + marker).status, 204);
}

TEST_F(ObjectLock, WhatCannotBeKeptIsRefused) {
  const auto suspended = set_versioning("Suspended");
  EXPECT_EQ(suspended.code(), "InvalidBucketState");
  EXPECT_TRUE(element(suspended.body, "Message").starts_with("An Object Lock configuration is"));
  EXPECT_EQ(configure(in("Mode", "GOVERNANCE") + in("Days", "0")).code(), "InvalidRetentionPeriod");
  EXPECT_EQ(configure(in("Mode", "GOVERNANCE") + in("Days", "1") + in("Years", "1")).code(),
            "MalformedXML");
  EXPECT_EQ(root.put("/bucket/k", "x", {{"x-amz-object-lock-mode", "GOVERNANCE"}}).code(),
            "InvalidArgument");
  EXPECT_EQ(retain(locked("GOVERNANCE"), "GOVERNANCE", -1, bypass), 400);
  root.put("/plain");
  const headers hold{{"x-amz-object-lock-legal-hold", "ON"}};
  EXPECT_EQ(root.put("/plain/k", "x", hold).code(), "InvalidRequest");
  EXPECT_EQ(root.post("/plain/k?uploads", "", hold).code(), "InvalidRequest");
  let_alice(R"("s3:PutObject","s3:GetObject")");
  EXPECT_EQ(alice.put("/bucket/l", "x", hold).status, 403);
  EXPECT_EQ(alice.head("/bucket/k").header("x-amz-object-lock-mode"), "");
}

TEST_F(ObjectLock, ABucketIsMadeWithItButNoneThatIsThereIsSaidToHaveIt) {
  const headers with_lock{{"x-amz-bucket-object-lock-enabled", "true"}};
  EXPECT_EQ(root.put("/locked", "", with_lock).status, 200);
  EXPECT_EQ(element(root.get("/locked?versioning").body, "Status"), "Enabled");
  EXPECT_EQ(root.get("/locked?object-lock").status, 200);
  root.put("/plain");
  EXPECT_EQ(root.put("/plain", "", with_lock).code(), "BucketAlreadyOwnedByYou");
  EXPECT_EQ(root.get("/plain?object-lock").status, 404);
}

}  // namespace dunlin::s3::test
