// One namespace: what S3 and NFS see of each other's changes.
#include "actors/partition/files/rows.hpp"
#include "tests/cluster/world_fixture.hpp"
#include "tests/files/cluster_fixture.hpp"

namespace dunlin::testkit {

using testing::ElementsAre;

static std::vector<std::string> keys_in(virtual_cluster& cluster) {
  const auto xml = cluster.call("a2", "GET", "/home").body;
  std::vector<std::string> all;
  for (auto at = xml.find("<Key>"); at != xml.npos; at = xml.find("<Key>", at + 1))
    all.push_back(element_in(xml.substr(at), "Key"));
  return all;
}

// nfs-ganesha #447
TEST_F(Files, F16_AnUploadChangesItsDirectoryAtOnce) {
  const auto before = run(client.stat(root)).change();
  ASSERT_EQ(s3("PUT", "new", "bytes").status, 200);
  EXPECT_GT(run(client.stat(root)).change(), before);
  EXPECT_THAT(run(client.list(root)).names, ElementsAre("new"));
}

TEST_F(Files, AnOpenHandleKeepsTheContentsThatAPutReplaces) {
  const auto old = run(client.open(root, "file", {.mode = 0640}));
  run(client.write(old, 0, "old"));
  s3("PUT", "file", "new");
  EXPECT_EQ(run(client.read(old, 0, 9)), "old");
  EXPECT_EQ(run(status_of(client.open(old, ""))), files::ERR_STALE);
  const auto now = run(client.open(root, "file"));
  EXPECT_EQ(run(client.read(now, 0, 9)), "new");
  EXPECT_EQ(run(client.stat(now)).mode(), 0640u);
}

// JuiceFS #4615
TEST_F(Files, EachWriteGivesANewETagAndKeepsTheContentType) {
  const auto etag = [&] { return header_in(s3("HEAD", "file"), "ETag"); };
  s3("PUT", "file", "abc", {{"Content-Type", "text/plain"}});
  const auto md5 = etag();
  EXPECT_EQ(md5, "\"900150983cd24fb0d6963f7d28e17f72\"");
  const auto file = run(client.open(root, "file"));
  run(client.write(file, 1, "X"));
  const auto first = etag();
  EXPECT_THAT(first, testing::MatchesRegex("\"[0-9a-f]{32}-1\""));
  run(client.write(file, 1, "Y"));
  EXPECT_EQ(header_in(s3("HEAD", "file"), "Content-Type"), "text/plain");
  EXPECT_EQ(s3("GET", "file", "", {{"Range", "bytes=-2"}}).body, "Yc");
  EXPECT_EQ(s3("PUT", "file", "x", {{"If-Match", first}}).status, 412);
  EXPECT_EQ(s3("PUT", "file", "x", {{"If-Match", etag()}}).status, 200);
}

TEST_F(Files, F16_TheTypeOfAFileFollowsItsNameUnlessOneIsStored) {
  const auto type = [&](const std::string& key) {
    return header_in(s3("HEAD", key), "Content-Type");
  };
  run(client.write(run(client.open(root, "index.HTML", {.mode = 0644})), 0, "<p>"));
  EXPECT_EQ(type("index.HTML"), "text/html");
  run(client.rename(root, "index.HTML", root, "index.unknown"));
  EXPECT_EQ(type("index.unknown"), "binary/octet-stream");
  s3("PUT", "folder.html/file", "x");
  EXPECT_EQ(type("folder.html/file"), "binary/octet-stream");
  s3("PUT", "source.html", "<p>", {{"Content-Type", "text/plain"}});
  EXPECT_EQ(type("source.html"), "text/plain");
}

TEST_F(Files, F16_NewBytesWithAnOlderTimeCountAsModified) {
  const auto file = run(client.open(root, "file", {.mode = 0644}));
  run(client.write(file, 0, "old"));
  const std::vector<http::header> since{
      {"If-Modified-Since", header_in(s3("HEAD", "file"), "Last-Modified")}};
  cluster.time().run_for(2s);
  EXPECT_EQ(s3("GET", "file", "", since).status, 304);
  run(client.write(file, 0, "new"));
  auto setting = nfs::on(file);
  auto& arguments = setting.add(nfs::op::setattr).fixed(file.state);
  nfs::write_bitmap(arguments, nfs::bitmap_of({nfs::attr::time_modify_set}));
  arguments.opaque(rpc::writer().u32(1).u64(86'400).u32(0).bytes);
  run(client.call(setting));
  const auto answer = s3("GET", "file", "", since);
  EXPECT_EQ(answer.body, "new");
  EXPECT_EQ(header_in(answer, "Last-Modified"), "Fri, 02 Jan 1970 00:00:00 GMT");
}

TEST_F(Files, F6_AnUploadIsCutIntoGrowingStripesAndItsDownloadIsNotTorn) {
  const auto bytes = crypto::seeded_random(1).bytes(7 * files::cell_bytes);
  ASSERT_EQ(s3("PUT", "large", bytes).status, 200);
  std::multiset<std::uint64_t> stripes;
  const auto stored = rows();
  for (const auto& [key, value] : stored.of(files::tables::segments))
    stripes.insert(machine::pages_in_quota(value).bytes / files::cell_bytes);
  EXPECT_THAT(stripes, ElementsAre(1, 2, 4));

  const auto file = run(client.open(root, "large"));
  std::optional<std::string> got;
  cluster.send("a1", "GET", "/home/large", "", "", [&](const auto& said) { got = said.body; });
  cluster.time().run_for(5ms);
  run(client.write(file, bytes.size() - 1, "!"));
  ASSERT_FALSE(got);
  cluster.time().run_for(5s);
  EXPECT_TRUE(got == bytes);
}

// JuiceFS #3635, SeaweedFS #6611, versitygw #2130
TEST_F(Files, OnlyImpliedDirectoriesGoWithTheirLastKey) {
  run(client.mkdir(root, "made"));
  for (const auto* key : {"made/key", "implied/deep/key", "implied/deep/key"})
    s3("PUT", key, "x");
  EXPECT_THAT(keys_in(cluster), ElementsAre("implied/deep/key", "made/", "made/key"));
  EXPECT_EQ(s3("HEAD", "made/").status, 200);
  EXPECT_EQ(s3("HEAD", "made").status, 404);
  EXPECT_EQ(s3("HEAD", "implied/").status, 404);
  s3("DELETE", "made/key");
  s3("DELETE", "implied/deep/key");
  EXPECT_THAT(keys_in(cluster), ElementsAre("made/"));
  EXPECT_THAT(run(client.list(root)).names, ElementsAre("made"));
}

// Mountpoint #1861
TEST_F(Files, RemovingFilesThroughNfsLeavesTheDirectory) {
  s3("PUT", "implied/key", "x");
  run(client.remove(run(client.look_up(root, "implied")), "key"));
  EXPECT_THAT(keys_in(cluster), ElementsAre("implied/"));
  EXPECT_EQ(run(status_of(client.remove(root, "implied"))), files::OK);
}

// SeaweedFS #6361
TEST_F(Files, WhatATreeCannotHoldIsRefused) {
  s3("PUT", "a", "x");
  s3("PUT", "b/c", "x");
  for (const auto* key : {"a/file", "b", "c//d", "c/../d", "c/"})
    EXPECT_EQ(s3("PUT", key, "x").status, 400) << key;
  EXPECT_EQ(cluster.call("a1", "POST", "/home/a//b", "uploads=").status, 400);
  EXPECT_EQ(cluster.call("a1", "PUT", "/home", "versioning=", "<VersioningConfiguration/>").status,
            501);
  EXPECT_THAT(keys_in(cluster), ElementsAre("a", "b/c"));
}

TEST_F(Files, LocksDoNotStopS3ButADenyingOpenDoes) {
  run(client.lock(run(client.open(root, "locked")), 0, 1));
  run(client.open(root, "denied", {.deny = files::share_write}));
  EXPECT_EQ(s3("PUT", "locked", "x").status, 200);
  EXPECT_EQ(s3("PUT", "denied", "x").status, 409);
  EXPECT_EQ(s3("DELETE", "denied").status, 409);
}

TEST_F(Files, AQuotaCountsBothProtocols) {
  s3("PUT", "first", std::string(60, 'x'));
  v1::Command quota;
  quota.mutable_set_quota()->set_bucket_id(bucket_id);
  quota.mutable_set_quota()->mutable_limits()->set_bytes(100);
  cluster.execute("a1", 1, quota, [](const auto&) {});
  cluster.time().run_for(1s);
  const auto file = run(client.open(root, "second"));
  EXPECT_EQ(run(status_of(client.write(file, 0, std::string(41, 'x')))), files::ERR_DQUOT);
  run(client.write(file, 0, std::string(40, 'x')));
  EXPECT_EQ(element_in(s3("PUT", "a/third", std::string(50'000, 'x')).body, "Code"),
            "QuotaExceeded");
  EXPECT_EQ(rows().of(table::garbage).size(), 1u);
  EXPECT_EQ(s3("PUT", "first", std::string(60, 'y')).status, 200);
}

TEST_F(Files, DeletingAnEmptyBucketLeavesNoRowsAndStaleHandles) {
  const auto file = run(client.open(root, "file"));
  run(client.write(file, 0, std::string(50'000, 'x')));
  EXPECT_EQ(cluster.call("a1", "DELETE", "/home").status, 409);
  s3("DELETE", "file");
  EXPECT_EQ(cluster.call("a1", "DELETE", "/home").status, 204);
  for (const auto& spec : machine::catalog())
    EXPECT_TRUE(!spec.of_module() || rows().of(spec.id).empty()) << spec.name;
  EXPECT_EQ(rows().of(table::garbage).size(), 1u);
  create_file_bucket(cluster, "home");
  EXPECT_EQ(run(status_of(client.stat(root))), files::ERR_STALE);
}

}  // namespace dunlin::testkit
