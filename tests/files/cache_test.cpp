// File metadata in the near caches of access nodes.
#include "tests/files/cluster_fixture.hpp"

namespace dunlin::testkit {

/// The reader uses a1, and the writer a2.
class FileCache : public Files {
protected:
  void SetUp() override {
    Files::SetUp();
    run(reader.mount("home"));
    run(writer.mount("home"));
    written = run(writer.open(root, "file"));
    run(writer.write(written, 0, "old"));
    opened = run(reader.open(root, "file", {.access = files::share_read}));
    cluster.on_cache_event([this](const auto& where, const cache_event& what) {
      const auto* served = std::get_if<cache_served>(&what);
      if (served && where.type == "file") answers.push_back(served->answer);
    });
  }

  void allow_staleness() {
    change_caches wish;
    wish.type = "file";
    wish.set = set_cache{.validated = false};
    cluster.instruct("a1", wish);
    // The gateway learns of the mode from the next answer of the cache.
    for (int round = 0; round < 2; ++round) {
      run(reader.stat(root));
      cluster.time().run_for(600ms);
    }
  }

  std::string read() {
    cluster.time().run_for(5ms);
    return run(reader.read(opened, 0, 100));
  }

  void warm_up() {
    for (int round = 0; round < 2; ++round) {
      read();
      run(reader.stat(run(reader.look_up(root, "file"))));
    }
  }

  virtual_mount reading{cluster, "reader", 1}, writing{cluster, "writer", 2};
  nfs::client &reader = reading.client, &writer = writing.client;
  nfs::remote_file written, opened;
  std::vector<cache_answer> answers;
};

TEST_F(FileCache, F13_AMapIsRevalidatedUntilAWriteOrAFoldReplacesIt) {
  allow_staleness();
  answers.clear();
  EXPECT_EQ(read(), "old");
  run(writer.mkdir(root, "unrelated"));
  cluster.time().run_for(2s);
  EXPECT_EQ(read(), "old");
  ASSERT_EQ(answers.size(), 2u);
  EXPECT_FALSE(answers[1].from_cache);
  EXPECT_EQ(answers[0].reply, answers[1].reply);

  for (std::uint64_t offset = 1; offset < 10; ++offset)
    run(writer.write(written, offset, "+"));
  cluster.time().run_for(2s);
  EXPECT_EQ(read(), "o+++++++++");
  cluster.time().run_for(35s);
  opened = run(reader.open(root, "file", {.access = files::share_read}));
  EXPECT_EQ(read(), "o+++++++++");
  EXPECT_EQ(dynamic_cast<const files::Reply&>(*answers.back().reply).map().pieces_size(), 1);
}

TEST_F(FileCache, F13_ABoundedCacheAnswersAloneAndIsStaleOnlyWithinItsBound) {
  allow_staleness();
  warm_up();
  run(writer.write(written, 0, "new"));
  answers.clear();
  warm_up();
  EXPECT_EQ(std::ranges::count(answers, true, &cache_answer::from_cache), 6);
  EXPECT_EQ(read(), "old");
  cluster.time().run_for(1s);
  EXPECT_EQ(read(), "new");
}

TEST_F(FileCache, F13_ABoundedCacheKeepsCloseToOpenAndNeverGoesBack) {
  allow_staleness();
  warm_up();
  run(writer.write(written, 0, "opened"));
  opened = run(reader.open(root, "file", {.access = files::share_read}));
  EXPECT_EQ(read(), "opened");
  read();
  run(writer.write(written, 6, " and grown"));
  EXPECT_EQ(run(reader.stat(opened)).size(), 16u);
  EXPECT_EQ(read(), "opened and grown");
}

TEST_F(FileCache, F13_NeitherAnotherFileNorAnotherUserGetsCachedBytes) {
  allow_staleness();
  warm_up();
  run(reader.close(opened));
  EXPECT_EQ(run(status_of(reader.read(opened, 0, 9))), files::ERR_BAD_STATEID);
  run(writer.remove(root, "file"));
  run(writer.write(run(writer.open(root, "file", {.mode = 0600})), 0, "secret"));
  opened = run(reader.open(root, "file", {.access = files::share_read}));
  EXPECT_EQ(read(), "secret");
  const auto closed = run(reader.mkdir(root, "closed", 0700));
  run(reader.mkdir(closed, "inner"));
  run(reader.look_up(closed, "inner"));
  reader.uid = 2000;
  EXPECT_EQ(run(status_of(reader.look_up(closed, "inner"))), files::ERR_ACCESS);
  EXPECT_EQ(run(status_of(reader.read({opened.handle}, 0, 9))), files::ERR_ACCESS);
}

}  // namespace dunlin::testkit
