// S3 reads from leased items. All reads go through a2, which leads nothing, and all changes through
// a1.
#include "runtime/observe/reached.hpp"
#include "tests/files/cluster_fixture.hpp"

namespace dunlin::testkit {

/// No balancer chooses the node of a request, and with a queue the nodes know their buckets.
static std::string files_without_balancer(const std::string& metadata) {
  std::string text = "[cluster]\nname = \"files\"\n[metadata]\npartitions = 1\n" + metadata;
  int port = 7000;
  for (const std::string name : {"a1", "a2", "d1", "d2", "d3"}) {
    const auto is_access = name.starts_with('a');
    text += fmt::format("[[node]]\nname = \"{}\"\nroles = [{}]\n", name,
                        is_access ? R"("access")" : R"("database", "storage", "queue")");
    std::vector<std::string> keys{"control", "bulk", "admin"};
    if (is_access) keys.insert(keys.end(), {"s3", "nfs"});
    for (const auto& key : keys)
      text += fmt::format("{} = \"127.0.0.1:{}\"\n", key, ++port);
  }
  return text;
}

class LeasedS3 : public Files {
protected:
  explicit LeasedS3(const std::string& metadata = "read_lease = true\n")
      : Files(files_without_balancer(metadata)) {}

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
    for (;; run(client.remove(parent, name))) {
      auto made = run(client.mkdir(parent, name));
      if (files::shard_of(run(client.stat(made)).number()) / 128 == half) return made;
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

    const auto opened = run(client.open(d, "file"));
    lease(deep);
    run(client.write(opened, 0, "SEC"));
    EXPECT_EQ(read(deep).body, "SECond");
    run(client.close(opened));

    const std::string moved = "/home/a/moved/c/d/file";
    lease(moved, 404);
    ASSERT_EQ(read(deep).status, 200);
    run(client.rename(a, "b", a, "moved"));
    EXPECT_EQ(read(deep).status, 404);
    EXPECT_EQ(read(moved).body, "SECond");

    lease(moved);
    ASSERT_EQ(cluster.call("a1", "DELETE", moved).status, 204);
    EXPECT_EQ(read(moved).status, 404);

    lease("/home/a/moved/c/d/");
    run(client.remove(c, "d"));
    EXPECT_EQ(read("/home/a/moved/c/d/").status, 404);

    lease(moved, 404);
    put(moved, "third");
    EXPECT_EQ(read(moved).body, "third");
  }

  const std::string deep = "/home/a/b/c/d/file";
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
  // An update from a queue would also remove the item, and hide a missed recall.
  const auto change_and_read = [&](const std::string& method, const std::string& body) {
    for (const auto* name : {"d1", "d2", "d3"})
      cluster.lose_cache_updates(name, 0.999);
    EXPECT_EQ(cluster.call("a1", method, "/plain/key", "", body).status / 100, 2);
    auto answer = read("/plain/key");
    for (const auto* name : {"d1", "d2", "d3"})
      cluster.lose_cache_updates(name, 0);
    return answer;
  };
  put("/plain");
  lease("/plain/key", 404);
  EXPECT_EQ(change_and_read("PUT", "first").body, "first");
  lease("/plain/key");
  EXPECT_EQ(change_and_read("PUT", "second").body, "second");
  lease("/plain/key");
  EXPECT_EQ(change_and_read("DELETE", "").status, 404);
}

TEST_F(LeasedS3, AFileInOnePartitionCostsOneQueryAndThenNoMessage) {
  make_tree();
  EXPECT_EQ(read("/home/a/").status, 200);
  for (const auto* body : {"second", "third", "fourth"}) {
    put(deep, body);
    EXPECT_EQ(queries_of([&] { EXPECT_EQ(read(deep).body, body); }), 1);
  }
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
  run(client.rename(root, "a", root, "z"));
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
  run(client.rename(a, "b", a, "moved"));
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
  run(client.rename(a, "b", a, "moved"));
  EXPECT_EQ(read(deep).status, 404);
}

class ConfirmedPaths : public LeasedS3 {
protected:
  ConfirmedPaths() : LeasedS3("") {}
};

TEST_F(ConfirmedPaths, OneConfirmationCoversAllPartitionsOfAPath) {
  split_at(128);
  make_tree();
  cluster.time().run_for(3s);
  ASSERT_EQ(read(deep).body, "first");
  const auto& confirmed = reached_at<"lease.confirmed">::place;
  const auto before = confirmed.times();
  for (int done = 0; done < 5; ++done)
    EXPECT_EQ(queries_of([&] { EXPECT_EQ(read(deep).body, "first"); }), 0);
  EXPECT_EQ(confirmed.times(), before + 5);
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
