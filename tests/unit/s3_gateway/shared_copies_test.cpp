// Copies within a bucket, RenameObject, and the step of a rewind.
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {
namespace {

class SharedCopies : public BucketTest {
protected:
  seen copy_key(const std::string& from, const std::string& to, headers with = {}) {
    with.push_back({"x-amz-copy-source", "bucket/" + from});
    return root.put("/bucket/" + to, "", std::move(with));
  }
  static seen rename_key(client& by, const std::string& from, const std::string& to,
                         headers with = {}) {
    with.push_back({"x-amz-rename-source", from});
    return by.put("/bucket/" + to + "?renameObject", "", std::move(with));
  }
  std::string body_of(const std::string& key) {
    const auto got = root.get("/bucket/" + key);
    return got.status == 200 ? got.body : got.code();
  }
  /// Returns how many layouts the request has written.
  int writes_of(const std::function<seen()>& request) {
    const auto before = world.finished_writes;
    const auto got = request();
    EXPECT_EQ(got.status, 200) << got.body;
    return world.finished_writes - before;
  }

  const http::header sealed{"x-amz-server-side-encryption", "AES256"};
};

TEST_F(SharedCopies, BytesAreWrittenOnlyIfTheyMustDiffer) {
  write("plain", "text");
  write("secret", "text", {sealed});
  const std::vector<std::tuple<std::string, headers, int>> cases{
      {"plain", {}, 0},
      {"plain", {{"x-amz-checksum-algorithm", "CRC64NVME"}}, 0},
      {"plain", {{"x-amz-checksum-algorithm", "SHA256"}}, 1},
      {"plain", {{"x-amz-storage-class", "GLACIER_IR"}}, 1},
      {"plain", {sealed}, 1},
      {"secret", {sealed}, 0},
      {"secret", {}, 1}};
  for (const auto& [source, with, writes] : cases) {
    EXPECT_EQ(writes_of([&] { return copy_key(source, "copy", with); }), writes) << source;
    EXPECT_EQ(body_of("copy"), "text");
  }
  world.options.sealing_keys.insert(world.options.sealing_keys.begin(), std::string(32, 'n'));
  EXPECT_EQ(writes_of([&] { return copy_key("secret", "copy", {sealed}); }), 1);
}

TEST_F(SharedCopies, WholePartsAreShared) {
  const std::string first(5 << 20, 'a');
  const auto complete = [&](const std::string& upload, const std::string& parts) {
    EXPECT_EQ(root.post(upload, in("CompleteMultipartUpload", parts)).status, 200);
  };
  auto upload = begin_upload("large");
  const auto parts = put_part(upload, 1, first);
  complete(upload, parts + put_part(upload, 2, "end"));
  const auto index = world.data->applied();
  EXPECT_EQ(writes_of([&] { return copy_key("large", "copy"); }), 0);
  EXPECT_EQ(world.data->applied(), index + 1);
  EXPECT_EQ(root.head("/bucket/copy").header("ETag"), root.head("/bucket/large").header("ETag"));
  EXPECT_EQ(root.remove("/bucket/large").status, 204);
  EXPECT_EQ(body_of("copy"), first + "end");

  upload = begin_upload("rotated", {sealed});
  complete(upload, put_part(upload, 1, "text"));
  const auto etag = root.head("/bucket/rotated").header("ETag");
  world.options.sealing_keys.insert(world.options.sealing_keys.begin(), std::string(32, 'n'));
  EXPECT_EQ(writes_of([&] { return rename_key(root, "rotated", "rewritten"); }), 1);
  EXPECT_EQ(root.head("/bucket/rewritten").header("ETag"), etag);

  upload = begin_upload("tail");
  seen got;
  for (const auto& [range, writes] :
       {std::pair("bytes=5242881-5242882", 1), std::pair("bytes=5242880-5242882", 0)})
    EXPECT_EQ(writes_of([&] {
                return got = root.put(upload + "&partNumber=1", "",
                                      {{"x-amz-copy-source", "bucket/copy"},
                                       {"x-amz-copy-source-range", range}});
              }),
              writes);
  complete(upload, in("Part", in("PartNumber", "1") + in("ETag", element(got.body, "ETag"))));
  EXPECT_EQ(body_of("tail"), "end");
}

TEST_F(SharedCopies, ARenameIsOneCommandAndKeepsEverything) {
  write("old", "text",
        {sealed,
         {"x-amz-tagging", "a=1"},
         {"x-amz-meta-b", "2"},
         {"x-amz-storage-class", "GLACIER_IR"}});
  world.set_mode(cache_mode::bounded);
  const auto before = root.head("/bucket/old");
  const auto index = world.data->applied();
  const http::header token{"x-amz-client-token", "once"};
  EXPECT_EQ(writes_of([&] { return rename_key(root, "/bucket/old", "new", {token}); }), 0);
  EXPECT_EQ(world.data->applied(), index + 1);
  EXPECT_EQ(body_of("old"), "NoSuchKey");
  const auto after = root.get("/bucket/new");
  EXPECT_EQ(after.body, "text");
  for (const auto* name :
       {"ETag", "x-amz-server-side-encryption", "x-amz-meta-b", "x-amz-storage-class"})
    EXPECT_EQ(after.header(name), before.header(name)) << name;
  EXPECT_EQ(after.header("x-amz-tagging-count"), "1");
  EXPECT_EQ(rename_key(root, "old", "new", {token}).status, 200);
  EXPECT_EQ(rename_key(root, "old", "new", {{token.name, "other"}}).code(), "NoSuchKey");
}

TEST_F(SharedCopies, ARenameThatIsRefusedChangesNothing) {
  write("old", "text");
  write("taken", "other");
  EXPECT_EQ(rename_key(root, "old", "taken", {{"If-None-Match", "*"}}).status, 412);
  EXPECT_EQ(rename_key(root, "old", "taken", {{"x-amz-rename-source-if-match", "no"}}).status, 412);
  EXPECT_EQ(rename_key(root, "old", "old").code(), "InvalidRequest");
  for (const auto* rights :
       {R"("s3:GetObject","s3:PutObject")", R"("s3:GetObject","s3:DeleteObject")",
        R"("s3:PutObject","s3:DeleteObject")"}) {
    let_alice(rights);
    EXPECT_EQ(rename_key(alice, "old", "taken").status, 403) << rights;
  }
  world.before_execute = [&] { write("old", "newer"); };
  EXPECT_EQ(rename_key(root, "old", "taken").status, 503);
  EXPECT_EQ(body_of("old") + body_of("taken"), "newerother");
}

TEST_F(SharedCopies, ARewindNeverGoesOverANewerVersion) {
  set_versioning("Enabled");
  const auto good = write("key", "good", {sealed});
  const auto bad = write("key", "bad");
  const auto rewind = [&](const std::string& query) {
    return root.post("/bucket/key?dunlin-rewind&over=" + query);
  };
  world.before_execute = [&] { write("key", "later"); };
  EXPECT_EQ(rewind(bad + "&versionId=" + good).status, 412);
  EXPECT_EQ(rewind(bad).status, 412);
  const auto later = root.head("/bucket/key").header("x-amz-version-id");
  EXPECT_EQ(writes_of([&] { return rewind(later + "&versionId=" + good); }), 0);
  EXPECT_EQ(root.remove("/bucket/key?versionId=" + good).status, 204);
  const auto got = root.get("/bucket/key");
  EXPECT_EQ(got.body + got.header(sealed.name), "goodAES256");
  EXPECT_EQ(rewind(got.header("x-amz-version-id")).status, 204);
  EXPECT_EQ(body_of("key"), "NoSuchKey");
}

}  // namespace
}  // namespace dunlin::s3::test
