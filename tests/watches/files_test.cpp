// Watches of a file bucket, which an NFS client changes.
#include "tests/files/cluster_fixture.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>

namespace dunlin::testkit {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class WatchedFiles : public Files {
protected:
  WatchedFiles()
      : Files(boost::replace_all_copy(files_topology(), R"("storage")", R"("storage", "queue")")) {}

  /// Returns what the watch of the prefix has heard within a second, and "*" for a reset.
  std::set<std::string> heard(const std::string& prefix = "") {
    cluster.time().run_for(1s);
    auto& token = tokens[prefix];
    const auto reply = s3("GET", fmt::format("?after={}&prefix={}&wait-ms=0&watch=", token,
                                             boost::replace_all_copy(prefix, "/", "%2F")));
    EXPECT_EQ(reply.status, 200) << reply.body;
    const auto document = boost::json::parse(reply.body).as_object();
    token = document.at("token").as_string();
    if (document.at("reset").as_bool()) return {"*"};
    EXPECT_TRUE(document.contains("proven_ms"));
    std::set<std::string> keys;
    for (const auto& key : document.at("changed").as_array())
      keys.emplace(key.as_string());
    return keys;
  }

  void store(const nfs::remote_file& directory, const std::string& name) {
    const auto file = run(client.open(directory, name));
    run(client.write(file, 0, "text"));
    run(client.close(file));
  }

  void expect_each_change_to_be_heard() {
    const auto folder = run(client.mkdir(root, "etc", 0777));
    ASSERT_THAT(heard(), ElementsAre("*"));
    const auto file = run(client.open(folder, "a"));
    run(client.write(file, 0, "half"));
    EXPECT_THAT(heard(), IsEmpty());
    run(client.close(file));
    EXPECT_THAT(heard(), ElementsAre("etc/a"));
    run(client.close(run(client.open(folder, "a"))));
    EXPECT_THAT(heard(), IsEmpty());
    run(client.link(file, root, "b"));
    EXPECT_THAT(heard(), ElementsAre("b"));
    run(client.truncate({file.handle}, 1));
    EXPECT_THAT(heard(), ElementsAre("b", "etc/a"));
    run(client.rename(folder, "a", root, "c"));
    EXPECT_THAT(heard(), ElementsAre("c", "etc/a"));
    run(client.remove(root, "c"));
    ASSERT_EQ(s3("PUT", "etc/deep/d", "x").status, 200);
    EXPECT_THAT(heard(), ElementsAre("c", "etc/deep/d"));
    ASSERT_EQ(s3("DELETE", "etc/deep/d").status, 204);
    EXPECT_THAT(heard(), ElementsAre("etc/deep/d"));
  }

  std::map<std::string, std::string> tokens;
};

TEST_F(WatchedFiles, Q7_ClosedRenamedAndRemovedPathsAreAnnounced) {
  expect_each_change_to_be_heard();
}

TEST_F(WatchedFiles, Q7_EachPartitionOfASplitBucketAnnouncesThem) {
  for (const auto shard : {0x40, 0xa0})
    split_at(shard);
  expect_each_change_to_be_heard();
}

TEST_F(WatchedFiles, AWatchAsksAllPartitionsAtOnce) {
  constexpr auto delay = 40ms;
  const auto trips_of_a_reset = [&] {
    cluster.network().set_faults({.delay_min = delay, .delay_max = delay});
    const auto began = cluster.time().now();
    EXPECT_EQ(s3("GET", "?wait-ms=0&watch=").status, 200);
    cluster.network().set_faults({});
    return (cluster.time().now() - began) / (2 * delay);
  };
  heard();
  split_at(0x20);
  const auto with_two = trips_of_a_reset();
  for (const auto shard : {0x40, 0x60, 0x80, 0xa0, 0xc0, 0xe0})
    split_at(shard);
  EXPECT_LE(trips_of_a_reset(), with_two + 2);
}

TEST_F(WatchedFiles, Q7_AMovedDirectoryResetsOnlyTheWatchesAboveAndBelowIt) {
  store(run(client.mkdir(run(client.mkdir(root, "old")), "deep")), "file");
  const auto prefixes = {"", "ol", "old/deep/", "new/deep/f", "older/", "other/"};
  for (const std::string prefix : prefixes)
    heard(prefix);
  run(client.rename(root, "old", root, "new"));
  for (const std::string prefix : prefixes)
    EXPECT_EQ(heard(prefix).contains("*"), !prefix.ends_with("er/")) << prefix;
}

TEST_F(WatchedFiles, Q7_AnOpenFromBeforeTheWatchAnnouncesEachWrite) {
  const auto file = run(client.open(root, "log"));
  heard();
  run(client.write(file, 0, "line"));
  EXPECT_THAT(heard(), ElementsAre("log"));
}

TEST_F(WatchedFiles, Q7_AWriterThatFallsSilentResetsTheWatchesOnce) {
  heard();
  run(client.write(run(client.open(root, "never closed")), 0, "text"));
  cluster.time().run_for(160s);
  EXPECT_THAT(heard(), ElementsAre("*"));
  cluster.time().run_for(40s);
  EXPECT_THAT(heard(), IsEmpty());
}

TEST_F(WatchedFiles, Q7_AnnouncementsEndAfterADayAndARunningWatchStartsThemAgain) {
  heard();
  v1::Command long_ago;
  long_ago.mutable_set_bucket_rules()->set_bucket_id(bucket_id);
  long_ago.mutable_set_bucket_rules()->mutable_rules()->set_watched_ms(1);
  cluster.execute("a1", 1, long_ago, [](const auto&) {});
  cluster.time().run_for(20s);
  store(root, "unheard");
  EXPECT_THAT(heard(), ElementsAre("*"));
  store(root, "heard");
  EXPECT_THAT(heard(), ElementsAre("heard"));
}

}  // namespace
}  // namespace dunlin::testkit
