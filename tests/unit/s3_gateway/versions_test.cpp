#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Versions : public BucketTest {
protected:
  Versions() { world.set_mode(cache_mode::bounded); }
  void enable() { EXPECT_EQ(set_versioning("Enabled").status, 200); }
  texts listed() { return elements(root.get("/bucket?versions").body, "VersionId"); }
  static std::string at(const std::string& id) { return "/bucket/k?versionId=" + id; }
  static std::string doomed(const std::string& key, const std::string& more = "") {
    return in("Object", in("Key", key) + more);
  }
};

}  // namespace

TEST_F(Versions, AreOffUntilEnabledAndThenOnlySuspended) {
  EXPECT_EQ(element(root.get("/bucket?versioning").body, "Status"), "");
  EXPECT_EQ(write("k", "x"), "");
  EXPECT_EQ(root.get("/bucket/k").header("x-amz-version-id"), "");
  for (const auto* status : {"Enabled", "Suspended"}) {
    EXPECT_EQ(set_versioning(status).status, 200);
    EXPECT_EQ(element(root.get("/bucket?versioning").body, "Status"), status);
  }
  EXPECT_EQ(set_versioning("Disabled").code(), "MalformedXML");
  const auto mfa = in("Status", "Enabled") + in("MfaDelete", "Enabled");
  EXPECT_EQ(root.put("/bucket?versioning", in("VersioningConfiguration", mfa)).status, 501);
}

TEST_F(Versions, EachWriteIsKeptAndReadByItsId) {
  write("k", "before");
  enable();
  const auto one = write("k", "one"), two = write("k", "two");
  EXPECT_EQ(listed(), (texts{two, one, "null"}));
  EXPECT_EQ(elements(root.get("/bucket?versions").body, "IsLatest"),
            (texts{"true", "false", "false"}));
  EXPECT_EQ(root.get("/bucket/k").header("x-amz-version-id"), two);
  EXPECT_EQ(root.get(at(one)).body, "one");
  EXPECT_EQ(root.get(at("null")).body, "before");
  EXPECT_EQ(root.get(at("00000000000000ff")).code(), "NoSuchVersion");
  EXPECT_EQ(root.get(at("7")).code(), "InvalidArgument");
  EXPECT_EQ(elements(root.get("/bucket").body, "Key"), texts{"k"});
  EXPECT_EQ(garbage_rows(), 0);
}

TEST_F(Versions, ADeleteHidesTheKeyUntilItsMarkerIsDeleted) {
  enable();
  const auto one = write("k", "one");
  const auto hidden = root.remove("/bucket/k");
  const auto marker = hidden.header("x-amz-version-id");
  EXPECT_EQ(hidden.header("x-amz-delete-marker"), "true");
  EXPECT_EQ(root.get("/bucket/k").code(), "NoSuchKey");
  EXPECT_EQ(root.head("/bucket/k").header("x-amz-delete-marker"), "true");
  EXPECT_EQ(root.get(at(marker)).status, 405);
  EXPECT_EQ(elements(root.get("/bucket").body, "Key"), texts{});
  EXPECT_EQ(elements(root.get("/bucket?versions").body, "DeleteMarker").size(), 1u);
  EXPECT_EQ(root.remove("/bucket").code(), "BucketNotEmpty");
  EXPECT_EQ(root.remove(at(marker)).header("x-amz-delete-marker"), "true");
  EXPECT_EQ(root.get("/bucket/k").body, "one");
  EXPECT_EQ(root.remove(at(one)).status, 204);
  EXPECT_EQ(root.remove(at(one)).status, 204) << "what is not there is deleted";
  EXPECT_EQ(garbage_rows(), 1);
  EXPECT_EQ(root.remove("/bucket").status, 204);
}

TEST_F(Versions, WhoDeletesTheNewestReadsTheOneBeforeAtOnce) {
  enable();
  const auto one = write("k", "one"), two = write("k", "two");
  EXPECT_EQ(root.get("/bucket/k").body, "two");
  EXPECT_EQ(root.remove(at(two)).status, 204);
  EXPECT_EQ(root.get("/bucket/k").body, "one");
  EXPECT_EQ(root.get("/bucket/k").header("x-amz-version-id"), one);
}

TEST_F(Versions, WhileSuspendedWritesAndDeletesReplaceTheNullVersionAlone) {
  write("k", "first null");
  enable();
  const auto one = write("k", "one");
  set_versioning("Suspended");
  EXPECT_EQ(write("k", "second null"), "");
  EXPECT_EQ(listed(), (texts{"null", one}));
  EXPECT_EQ(root.get(at("null")).body, "second null");
  EXPECT_EQ(root.remove("/bucket/k").header("x-amz-version-id"), "null");
  EXPECT_EQ(listed(), (texts{"null", one}));
  EXPECT_EQ(root.get(at(one)).body, "one");
  EXPECT_EQ(garbage_rows(), 2);
}

TEST_F(Versions, AWriteThroughANodeThatHasNotHeardOfThemReplacesNothing) {
  write("k", "before");
  v1::Command enabling;
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name("bucket");
  enabling.mutable_set_bucket_rules()->set_bucket_id(world.ask(to_root(), query).buckets(0).id());
  enabling.mutable_set_bucket_rules()->mutable_rules()->set_versioning(v1::BucketRules::ENABLED);
  world.execute(to_bucket("any"), enabling);
  EXPECT_NE(write("k", "after"), "");
  EXPECT_EQ(root.get(at("null")).body, "before");
}

TEST_F(Versions, ConditionsSeeNoObjectBehindAMarker) {
  enable();
  write("k", "one");
  EXPECT_EQ(root.put("/bucket/k", "x", {{"If-None-Match", "*"}}).status, 412);
  EXPECT_EQ(root.remove("/bucket/k", {{"If-Match", "other"}}).status, 412);
  root.remove("/bucket/k");
  EXPECT_EQ(root.put("/bucket/k", "x", {{"If-Match", "*"}}).status, 404);
  EXPECT_EQ(root.put("/bucket/k", "x", {{"If-None-Match", "*"}}).status, 200);
}

TEST_F(Versions, ListingsGoOnWhereTheyStoppedAlsoWhileACleanerDeletes) {
  write("a", "null");
  enable();
  for (const auto* key : {"a", "a", "b", "c/1", "c/2", "d"})
    write(key, "x");
  const auto all = listed();
  for (const bool cleans : {false, true}) {
    texts seen_ids;
    for (std::string next; seen_ids.size() < 20;) {
      const auto page = root.get("/bucket?versions&max-keys=1" + next).body;
      seen_ids.push_back(element(page, "VersionId"));
      if (cleans) root.remove("/bucket/" + element(page, "Key") + "?versionId=" + seen_ids.back());
      if (element(page, "IsTruncated") == "false") break;
      next = "&key-marker=" + element(page, "NextKeyMarker") +
             "&version-id-marker=" + element(page, "NextVersionIdMarker");
    }
    EXPECT_EQ(seen_ids, all);
  }
  EXPECT_EQ(listed(), texts{});
}

TEST_F(Versions, AFolderOfDeletedKeysIsNoPrefixAndNoPageIsEmptyBecauseOfThem) {
  enable();
  for (int thousand = 0; thousand < 11; ++thousand) {
    std::string keys;
    for (int i = 0; i < 1000; ++i)
      keys += doomed((thousand < 5 ? "b/" : "c/") + std::to_string(thousand * 1000 + i));
    ASSERT_EQ(root.post("/bucket?delete", in("Delete", keys)).status, 200);
  }
  for (const auto* key : {"a", "c/z", "d"})
    write(key, "x");
  EXPECT_EQ(elements(root.get("/bucket").body, "Key"), (texts{"a", "c/z", "d"}));
  const auto folded = root.get("/bucket?delimiter=/").body;
  EXPECT_EQ(elements(folded, "CommonPrefixes"), texts{in("Prefix", "c/")});
  EXPECT_EQ(elements(folded, "Key"), (texts{"a", "d"}));
  const auto page = root.get("/bucket?marker=a&max-keys=1").body;
  EXPECT_EQ(elements(page, "Key"), texts{"c/z"});
  EXPECT_EQ(element(page, "IsTruncated"), "true");
}

TEST_F(Versions, DeleteObjectsSaysOfEachWhatBecameOfIt) {
  enable();
  const auto one = write("k", "one");
  write("l", "x");
  const auto got =
      root.post("/bucket?delete",
                in("Delete", doomed("k", in("VersionId", one)) + doomed("l", in("ETag", "other")) +
                                 doomed("m") + doomed("k", in("VersionId", "none"))));
  const auto deleted = elements(got.body, "Deleted");
  ASSERT_EQ(deleted.size(), 2u) << got.body;
  EXPECT_EQ(deleted[0], in("Key", "k") + in("VersionId", one));
  EXPECT_EQ(root.get("/bucket/m?versionId=" + element(deleted[1], "DeleteMarkerVersionId")).status,
            405);
  EXPECT_EQ(elements(got.body, "Code"), (texts{"PreconditionFailed", "NoSuchVersion"}));
  EXPECT_EQ(root.get("/bucket/l").status, 200);
}

TEST_F(Versions, AThousandKeysOfTheGreatestLengthAreDeletedAtOnce) {
  std::string keys, escaped;
  for (int i = 0; i < 1020; ++i)
    escaped += "&quot;";
  for (int i = 1000; i < 2000; ++i)
    keys += doomed(std::to_string(i) + escaped, in("VersionId", "null"));
  write("1999" + percent_encode(std::string(1020, '"'), false), "x");
  EXPECT_EQ(elements(root.post("/bucket?delete", in("Delete", keys)).body, "Deleted").size(),
            1000u);
  EXPECT_EQ(listed(), texts{});
}

TEST_F(Versions, ACopyOfAnOlderOneRestoresItAndOneOntoItselfIsAnother) {
  enable();
  const auto one = write("k", "one");
  write("k", "two");
  const auto copy = root.put("/bucket/k", "", {{"x-amz-copy-source", at(one)}});
  EXPECT_EQ(copy.header("x-amz-copy-source-version-id"), one);
  EXPECT_EQ(root.get("/bucket/k").body, "one");
  write("k", "", {{"x-amz-copy-source", "bucket/k"}, {"x-amz-metadata-directive", "REPLACE"}});
  EXPECT_EQ(listed().size(), 4u);
  const auto marker = root.remove("/bucket/k").header("x-amz-version-id");
  EXPECT_EQ(root.put("/bucket/l", "", {{"x-amz-copy-source", "bucket/k"}}).code(), "NoSuchKey");
  EXPECT_EQ(root.put("/bucket/l", "", {{"x-amz-copy-source", at(marker)}}).code(),
            "InvalidRequest");
}

TEST_F(Versions, AnOlderOneInPartsKeepsItsParts) {
  enable();
  world.records_name_parts = false;
  const auto upload = begin_upload("k");
  const auto first = put_part(upload, 1, std::string(five_mib, 'a'));
  const auto id = complete(upload, first + put_part(upload, 2, "end")).header("x-amz-version-id");
  write("k", "newer");
  EXPECT_EQ(root.get(at(id), {{"Range", "bytes=-4"}}).body, "aend");
  root.remove(at(id));
  EXPECT_EQ(garbage_rows(), 2);
}

TEST_F(Versions, NamingOneNeedsRightsOfItsOwn) {
  enable();
  const auto one = write("k", "one");
  let_alice(R"("s3:GetObject","s3:DeleteObject")");
  EXPECT_EQ(alice.get("/bucket/k").status, 200);
  EXPECT_EQ(alice.get(at(one)).status, 403);
  EXPECT_EQ(alice.remove(at(one)).status, 403);
  EXPECT_EQ(alice.put("/bucket/l", "", {{"x-amz-copy-source", at(one)}}).status, 403);
  const auto many = alice.post("/bucket?delete", in("Delete", doomed("k", in("VersionId", one))));
  EXPECT_EQ(element(many.body, "Code"), "AccessDenied");
  let_alice(R"("s3:GetObjectVersion","s3:DeleteObjectVersion")");
  EXPECT_EQ(alice.get(at(one)).body, "one");
  EXPECT_EQ(alice.remove(at(one)).status, 204);
}

}  // namespace dunlin::s3::test
