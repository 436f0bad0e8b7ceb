// A file bucket goes back to a snapshot.
#include "tests/files/snapshots/cluster_fixture.hpp"

#include <boost/json.hpp>

namespace dunlin::testkit {
namespace {

class FileRewinds : public SnapshotCluster {
protected:
  boost::json::value await_end() {
    for (;; cluster.time().run_for(500ms))
      if (auto now = boost::json::parse(s3("GET", "?dunlin-rewind=").body);
          now.at("state") != "RUNNING")
        return now;
  }
  boost::json::value rewind(const std::string& snapshot) {
    const auto begun = s3("POST", "?dunlin-rewind=&snapshot=" + snapshot);
    if (begun.status != 200) throw std::runtime_error(begun.body);
    return await_end();
  }
  void put(const std::string& key, const std::string& body = "") {
    ASSERT_EQ(s3("PUT", key, body).status, 200) << key;
  }
  std::string listing() {
    std::string all;
    const auto page = boost::json::parse(s3("GET", "?dunlin-inventory=").body);
    for (const auto& one : page.at("rows").as_array())
      all += std::string(one.at("key").as_string()) + " ";
    return all;
  }
};

TEST_F(FileRewinds, FilesAndDirectoriesChangePlacesAcrossPages) {
  put("was-file", large);
  put("was-folder/deep/file", "small");
  const auto odd = run(client.open(root, "not-\xff-text"));
  run(client.close(odd));
  take("good");
  const auto past = listing();
  s3("DELETE", "was-file");
  s3("DELETE", "was-folder/deep/file");
  run(client.remove(root, "not-\xff-text"));
  put("was-folder", "ruined");
  for (int index = 0; index < 1100; ++index)
    put(fmt::format("was-file/a/b/{}", index));
  const auto ruined = listing();

  const auto done = rewind("good");
  EXPECT_EQ(done.at("left"), 0) << done;
  EXPECT_EQ(done.at("restored"), 5) << done;
  EXPECT_EQ(done.at("removed"), 1104) << done;
  EXPECT_EQ(listing(), past);
  EXPECT_TRUE(s3("GET", "was-file").body == large);
  run(client.look_up(root, "not-\xff-text"));

  EXPECT_EQ(rewind(done.at("undo_snapshot").as_string().c_str()).at("left"), 0);
  EXPECT_EQ(listing(), ruined);
}

TEST_F(FileRewinds, EmptyingNamesWhatS3DoesNotShow) {
  run(client.close(run(client.open(root, "not-\xff-text"))));
  ASSERT_EQ(s3("POST", "?dunlin-empty=").status, 200);
  cluster.time().run_for(5s);
  EXPECT_THAT(s3("GET", "?dunlin-empty=").body, testing::HasSubstr("not-%FF-text"));
}

TEST_F(FileRewinds, ADeletedSnapshotEndsTheOrderAndRemovesNothing) {
  for (int index = 0; index < 200; ++index)
    put(std::to_string(index), "good");
  take("good");
  for (int index = 0; index < 200; ++index)
    put(std::to_string(index), "ruined");
  const auto keys = listing();
  ASSERT_EQ(s3("POST", "?dunlin-rewind=&snapshot=good").status, 200);
  drop("good");
  const auto ended = await_end();
  EXPECT_EQ(ended.at("state"), "FAILED") << ended;
  EXPECT_EQ(listing(), keys);
}

TEST_F(FileRewinds, ItSaysWhatItCannotDo) {
  EXPECT_THAT(s3("POST", "?dunlin-rewind=&to=1000").body, testing::HasSubstr("It has none"));
  put("a/b/file", "good");
  const auto file = run(client.open(root, "first"));
  run(client.write(file, 0, "good"));
  run(client.link(file, root, "second"));
  take("good");
  EXPECT_THAT(s3("POST", "?dunlin-rewind=&snapshot=god").body,
              testing::HasSubstr("newest is good"));
  run(client.write(file, 0, "evil"));
  run(client.close(file));
  s3("DELETE", "a/b/file");
  ASSERT_EQ(s3("POST", "?dunlin-rewind=&prefix=a%2Fb%2F&snapshot=good").status, 200);
  cluster.time().run_for(5s);
  EXPECT_THAT(s3("GET", "?dunlin-rewind=&prefix=a%2Fb%2F").body,
              testing::HasSubstr("its directory is missing"));
  EXPECT_EQ(rewind("good").at("separated"), 2);
  EXPECT_EQ(s3("GET", "second").body, "good");
}

}  // namespace
}  // namespace dunlin::testkit
