// S3 reads from leased items. All reads go through a2, which leads nothing, and all changes through
// a1.
#include "tests/files/cluster_fixture.hpp"

namespace dunlin::testkit {

class LeasedS3 : public Files {
protected:
  void SetUp() override {
    Files::SetUp();
    run(writer.mount("home"));
  }

  virtual_cluster::answer read(const std::string& path, const std::string& method = "GET",
                               const std::vector<http::header>& headers = {}) {
    return cluster.call("a2", method, path, "", "", headers);
  }
  void put(const std::string& path, const std::string& body = {}) {
    ASSERT_EQ(cluster.call("a1", "PUT", path, "", body).status, 200);
  }

  double queries() const {
    double sum = 0;
    for (const auto* type : {"object", "file", "module", "user", "bucket", "policy"})
      sum += cluster.counted("a2", "dunlin_s3_database_queries_total", {{"type", type}});
    return sum;
  }
  double queries_of(const std::function<void()>& work) const {
    const auto before = queries();
    work();
    return queries() - before;
  }

  /// Spreads the calls over one second, and counts all that a2 sends to other nodes meanwhile.
  int messages_of(int calls, const std::function<void()>& call) {
    int sent = 0;
    cluster.network().set_meter(
        [&sent](const node_id& from, std::size_t, const buffer&) { sent += from == "a2"; });
    const auto began = cluster.wall_ms();
    for (int done = 1; done <= calls; ++done) {
      call();
      const auto left_ms = began + 1000 * done / calls - cluster.wall_ms();
      cluster.time().run_for(std::chrono::milliseconds(std::max<std::int64_t>(left_ms, 0)));
    }
    cluster.network().set_meter({});
    return sent;
  }

  /// Renewals and pings go on, but their number does not depend on the reads.
  void expect_no_message(const std::string& path, int status, const std::string& method = "GET",
                         const std::vector<http::header>& headers = {}) {
    SCOPED_TRACE(method + " " + path);
    const auto call = [&] { EXPECT_EQ(read(path, method, headers).status, status); };
    call();
    const auto before = queries();
    const auto with_few = messages_of(25, call), with_many = messages_of(125, call);
    EXPECT_EQ(queries(), before);
    EXPECT_LT(with_many, with_few + 25);
  }

  /// Lets the rows become quiet, and leaves a2 with leases that answer the read.
  void lease(const std::string& path, int status = 200) {
    cluster.time().run_for(3s);
    ASSERT_EQ(read(path).status, status);
    ASSERT_EQ(queries_of([&] { read(path); }), 0) << path;
  }

  nfs::remote_file directory_in(std::uint32_t half, const nfs::remote_file& parent,
                                const std::string& name) {
    for (;; run(writer.remove(parent, name))) {
      auto made = run(writer.mkdir(parent, name));
      if (files::shard_of(run(writer.stat(made)).number()) / 128 == half) return made;
    }
  }

  /// The directories of `deep` alternate between the two halves of the shards.
  void make_tree() {
    b = directory_in(0, a = directory_in(1, root, "a"), "b");
    d = directory_in(0, c = directory_in(1, b, "c"), "d");
    put(deep, "first");
  }

  void expect_changes_to_be_seen() {
    lease(deep);
    put(deep, "second");
    EXPECT_EQ(read(deep).body, "second");

    const auto opened = run(writer.open(d, "file"));
    lease(deep);
    run(writer.write(opened, 0, "SEC"));
    EXPECT_EQ(read(deep).body, "SECond");
    run(writer.close(opened));

    const std::string moved = "/home/a/moved/c/d/file";
    lease(moved, 404);
    ASSERT_EQ(read(deep).status, 200);
    run(writer.rename(a, "b", a, "moved"));
    EXPECT_EQ(read(deep).status, 404);
    EXPECT_EQ(read(moved).body, "SECond");

    lease(moved);
    ASSERT_EQ(cluster.call("a1", "DELETE", moved).status, 204);
    EXPECT_EQ(read(moved).status, 404);

    lease("/home/a/moved/c/d/");
    run(writer.remove(c, "d"));
    EXPECT_EQ(read("/home/a/moved/c/d/").status, 404);

    lease(moved, 404);
    put(moved, "third");
    EXPECT_EQ(read(moved).body, "third");
  }

  const std::string deep = "/home/a/b/c/d/file";
  virtual_mount writing{cluster, "writer", 1};
  nfs::client& writer = writing.client;
  nfs::remote_file a, b, c, d;
};

class LeasedPaths : public LeasedS3 {
protected:
  void SetUp() override {
    LeasedS3::SetUp();
    split_at(128);
    make_tree();
  }
};

TEST_F(LeasedS3, ARepeatedReadOfAQuietObjectOrAMissingKeyNeedsNoMessage) {
  put("/plain");
  put("/plain/key", "bytes");
  cluster.time().run_for(3s);
  expect_no_message("/plain/key", 200);
  expect_no_message("/plain/key", 200, "HEAD");
  expect_no_message("/plain/missing", 404);
  expect_no_message("/plain/key", 412, "GET", {{"if-match", "\"other\""}});
  expect_no_message("/plain/key", 200, "GET", {{"x-dunlin-consistent-read", "true"}});
}

TEST_F(LeasedS3, AChangeOfALeasedObjectIsSeenAtOnce) {
  put("/plain");
  lease("/plain/key", 404);
  put("/plain/key", "first");
  EXPECT_EQ(read("/plain/key").body, "first");
  lease("/plain/key");
  put("/plain/key", "second");
  EXPECT_EQ(read("/plain/key").body, "second");
  lease("/plain/key");
  ASSERT_EQ(cluster.call("a1", "DELETE", "/plain/key").status, 204);
  EXPECT_EQ(read("/plain/key").status, 404);
}

TEST_F(LeasedS3, AFileInOnePartitionCostsOneQueryAndThenNoMessage) {
  make_tree();
  EXPECT_EQ(read("/home/a/").status, 200);
  for (int round = 0; round < 3; ++round)
    EXPECT_EQ(queries_of([&] { EXPECT_EQ(read(deep).body, "first"); }), 1);
  cluster.time().run_for(3s);
  EXPECT_EQ(queries_of([&] { read(deep); }), 1);
  expect_no_message(deep, 200);
  expect_no_message("/home/a/b/missing/file", 404);
}

TEST_F(LeasedS3, ChangesInOnePartitionAreSeenAtOnce) {
  make_tree();
  expect_changes_to_be_seen();
}

TEST_F(LeasedPaths, ARepeatedReadFourLevelsDeepNeedsNoMessage) {
  cluster.time().run_for(3s);
  expect_no_message(deep, 200);
  expect_no_message(deep, 200, "HEAD");
  EXPECT_EQ(read(deep, "GET", {{"range", "bytes=1-2"}}).body, "ir");  // the second read leases it
  cluster.time().run_for(5ms);
  expect_no_message(deep, 206, "GET", {{"range", "bytes=1-2"}});
  EXPECT_EQ(read(deep, "GET", {{"range", "bytes=1-2"}}).body, "ir");
  EXPECT_EQ(read(deep, "GET", {{"range", "bytes=-2"}}).body, "st");
  expect_no_message("/home/a/b/c/d/missing", 404);
  expect_no_message("/home/a/b/missing/d/file", 404);
  expect_no_message("/home/a/b/c/", 200);  // its inode and its entry lie in different partitions
}

TEST_F(LeasedPaths, AFileIsNoDirectoryAndADirectoryIsNoFile) {
  put("/home/a/implied/file", "bytes");
  lease(deep);
  for (const auto* key : {"a/b/c", "a/b/c/d/file/", "a/b/c/d/file/below", "a/implied/", "a//b/"})
    EXPECT_EQ(read(std::string("/home/") + key).status, 404) << key;
}

TEST_F(LeasedPaths, ChangesAreSeenAtOnce) { expect_changes_to_be_seen(); }

TEST_F(LeasedPaths, OnlyTheLastNameOfANewOrBusyFileIsSentAlthoughItsDirectoriesGrow) {
  lease(deep);
  for (int round = 0; round < 3; ++round) {
    const auto body = std::to_string(round);
    put("/home/a/b/" + body, body);
    put("/home/a/b/c/d/" + body, body);
    put(deep, body);
    EXPECT_EQ(queries_of([&] { EXPECT_EQ(read("/home/a/b/c/d/" + body).body, body); }), 1);
    EXPECT_EQ(queries_of([&] { EXPECT_EQ(read(deep).body, body); }), 1);
  }
}

TEST_F(LeasedPaths, FewReadsOfABusyDirectoryAskForALease) {
  constexpr int reads = 20, queries_of_whole_key = 5;
  ASSERT_EQ(read(deep).status, 200);
  run(writer.rename(root, "a", root, "z"));
  const auto all = queries_of([&] {
    for (int done = 0; done < reads; ++done)
      EXPECT_EQ(read("/home/z/b/c/d/file").body, "first");
  });
  EXPECT_LE(all, reads * queries_of_whole_key + 1);
}

TEST_F(LeasedPaths, ALastNameDoesNotCountIfItsDirectoryWasRenamedMeanwhile) {
  lease(deep);
  for (const auto* name : {"d1", "d2", "d3"})
    cluster.network().cut("a2", name);
  std::optional<int> status;
  cluster.send("a2", "GET", "/home/a/b/c/d/late", "", "",
               [&](const auto& said) { status = said.status; });
  cluster.time().run_for(5ms);
  run(writer.rename(a, "b", a, "moved"));
  put("/home/a/moved/c/d/late", "never had the old key");
  ASSERT_FALSE(status);
  cluster.network().heal_all();
  ASSERT_TRUE(cluster.time().run_until([&] { return status.has_value(); }, 30s));
  EXPECT_EQ(status, 404);
}

TEST_F(LeasedPaths, TheLeavesOfALargeDirectoryAreLeasedInBothPartitions) {
  files::BucketOrder order;
  order.set_bucket("home");
  order.set_action(files::BucketOrder::TUNE);
  order.mutable_files()->set_leaf_entries(4);
  ASSERT_EQ(order_bucket(cluster, "a1", order).refusal(), "");
  cluster.time().run_for(2s);
  constexpr int names = 40;
  for (int name = 0; name < names; ++name)
    put(fmt::format("/home/a/{}", name), std::to_string(name));
  cluster.time().run_for(15s);
  order.set_action(files::BucketOrder::GRAPHS);
  ASSERT_GT(order_bucket(cluster, "a1", order).arrays_size(), 0);
  for (int name = 0; name < names; ++name) {
    const auto path = fmt::format("/home/a/{}", name);
    read(path);
    EXPECT_EQ(queries_of([&] { EXPECT_EQ(read(path).body, std::to_string(name)); }), 0) << path;
  }
}

TEST_F(LeasedPaths, ABoundedCacheMakesNoReadStale) {
  change_caches wish;
  wish.type = "file";
  wish.set = set_cache{.validated = false};
  cluster.instruct("a2", wish);
  put("/home/top", "first");
  for (const auto& path : {deep, std::string("/home/top")}) {
    cluster.time().run_for(3s);
    EXPECT_EQ(read(path).body, "first");
    put(path, "second");
    EXPECT_EQ(read(path).body, "second");
  }
  run(writer.rename(a, "b", a, "moved"));
  EXPECT_EQ(read(deep).status, 404);
}

TEST_F(LeasedS3, AnEncryptedFileIsReadWithoutAMessage) {
  create_file_bucket(cluster, "secret", true);
  split_at(128, "secret");
  put("/secret/a/b/file", "bytes");
  lease("/secret/a/b/file");
  expect_no_message("/secret/a/b/file", 200);
  EXPECT_EQ(read("/secret/a/b/file").body, "bytes");
}

}  // namespace dunlin::testkit
