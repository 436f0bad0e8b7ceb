// Buckets that are split among partitions (Q3, Q11).
#include "apps/testkit/virtual_cluster.hpp"
#include "messages/cluster_map.hpp"
#include "tests/cluster/busy_cluster.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/quiet_checks.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

using namespace dunlin;
using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::IsEmpty;
using testkit::busy_cluster;
using testkit::seeds;
using testkit::virtual_cluster;
using order = v1::LayoutOrder;

namespace {

void cut_at(busy_cluster& it, const std::string& bucket, const std::string& key) {
  order what;
  what.set_action(order::SPLIT);
  what.set_bucket(bucket);
  what.set_key(key);
  ASSERT_EQ(it.cluster.order("a1", what).refusal(), "");
  it.settle();
}

/// Of each such element of a document.
std::vector<std::string> texts_in(const std::string& document, const std::string& element) {
  std::vector<std::string> all;
  const auto open = "<" + element + ">";
  for (auto at = document.find(open); at != std::string::npos; at = document.find(open, at + 1))
    all.push_back(document.substr(at + open.size(), document.find('<', at + 1) - at - open.size()));
  return all;
}

/// Every page of every way to list the bucket "wide".
std::vector<std::string> all_pages(virtual_cluster& cluster) {
  std::vector<std::string> pages;
  // Signed queries have their names in order.
  for (const auto* form : {"delimiter={}&list-type=2&max-keys={}&prefix={}&start-after={}",
                           "delimiter={0}&key-marker={3}&max-keys={1}&prefix={2}&versions=",
                           "delimiter={0}&key-marker={3}&max-uploads={1}&prefix={2}&uploads="})
    for (const auto* delimiter : {"", "%2F"})
      for (const auto* prefix : {"", "b%2F"})
        for (const auto* after : {"", "a", "b%2F", "b%2F2", "b%2Fx%2F", "zz"})
          for (const auto most : {1, 2, 3, 5, 1000}) {
            const auto page =
                cluster.call("a1", "GET", "/wide",
                             fmt::format(fmt::runtime(form), delimiter, most, prefix, after));
            EXPECT_EQ(page.status, 200) << page.body;
            pages.push_back(page.body);
          }
  return pages;
}

}  // namespace

TEST(Moves, Q3Q11ABusyBucketIsSplitAndMergedAndNoRequestFails) {
  for (const auto seed : seeds(3)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 4};
    for (const auto* key : {"k5", "k2", "k8"})
      cut_at(it, "work0", key);
    it.carry_out(order::MERGE, {}, 3);
    const auto map = it.cluster.layout();
    EXPECT_EQ(
        std::ranges::count_if(map.partitions(), [](auto& one) { return !one.from().empty(); }), 2);
    EXPECT_THAT(it.failed, IsEmpty());
    it.expect_all_kept();
  }
}

TEST(Moves, Q3ABucketInPiecesIsListedAsItWasWhole) {
  busy_cluster it{1, 3};
  it.expect_all_kept();
  auto& cluster = it.cluster;
  ASSERT_EQ(cluster.call("a1", "PUT", "/wide").status, 200);
  const auto* versioning =
      "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  ASSERT_EQ(cluster.call("a1", "PUT", "/wide", "versioning=", versioning).status, 200);
  for (const std::string key : {"a", "b/1", "b/2", "b/2", "b/3", "b/x/1", "b/x/2", "c", "d", "e"}) {
    ASSERT_EQ(cluster.call("a1", "PUT", "/wide/" + key, "", key).status, 200);
    ASSERT_EQ(cluster.call("a1", "POST", "/wide/" + key, "uploads=").status, 200);
  }
  ASSERT_EQ(cluster.call("a1", "DELETE", "/wide/e").status, 204);
  const auto whole = all_pages(cluster);
  ASSERT_THAT(texts_in(whole[4], "Key"), testing::SizeIs(8));
  for (const auto* key : {"b/2", "b/x/2", "b/20", "b/21", "dd", "0"})
    cut_at(it, "wide", key);
  const auto in_pieces = all_pages(cluster);
  for (std::size_t page = 0; page < whole.size(); ++page)
    ASSERT_EQ(in_pieces[page], whole[page]);
}

TEST(Moves, Q3ABucketInPiecesHasOneSetOfRulesAndIsDeletedOnlyWhenAllAreEmpty) {
  busy_cluster it{1, 3};
  auto& cluster = it.cluster;
  ASSERT_EQ(cluster.call("a1", "PUT", "/wide").status, 200);
  cut_at(it, "wide", "h");
  cut_at(it, "wide", "q");
  ASSERT_EQ(cluster.call("a1", "PUT", "/wide/z", "", "z").status, 200);
  EXPECT_EQ(cluster.call("a1", "DELETE", "/wide").status, 409);
  for (const auto* key : {"/wide/a", "/wide/m"})
    EXPECT_EQ(cluster.call("a2", "PUT", key, "", "x").status, 200);
  const auto* versioning =
      "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  ASSERT_EQ(cluster.call("a1", "PUT", "/wide", "versioning=", versioning).status, 200);
  const auto remove = [&](const std::string& objects) {
    return cluster.call("a2", "POST", "/wide", "delete=", "<Delete>" + objects + "</Delete>").body;
  };
  const auto hidden = remove(
      "<Object><Key>z</Key></Object><Object><Key>a</Key></Object><Object><Key>m</Key></Object>");
  const auto keys = texts_in(hidden, "Key");
  const auto markers = texts_in(hidden, "DeleteMarkerVersionId");
  ASSERT_THAT(keys, testing::ElementsAre("z", "a", "m"));
  ASSERT_THAT(markers, testing::SizeIs(3));
  EXPECT_EQ(cluster.call("a1", "DELETE", "/wide").status, 409);
  std::string versions;
  for (std::size_t i = 0; i < keys.size(); ++i)
    for (const auto& id : {markers[i], std::string{"null"}})
      versions +=
          fmt::format("<Object><Key>{}</Key><VersionId>{}</VersionId></Object>", keys[i], id);
  EXPECT_THAT(texts_in(remove(versions), "Code"), IsEmpty());
  ASSERT_EQ(cluster.call("a1", "POST", "/wide/z", "uploads=").status, 200);
  EXPECT_EQ(cluster.call("a1", "DELETE", "/wide").status, 204);
  EXPECT_EQ(cluster.call("a2", "PUT", "/wide/z", "", "z").status, 404);
  it.expect_all_kept();
}

// As a router leaves it that dies in the middle of a deletion.
TEST(Moves, Q3AWriterOpensABucketThatWasLeftClosing) {
  busy_cluster it{1, 3};
  auto& cluster = it.cluster;
  ASSERT_EQ(cluster.call("a1", "PUT", "/wide").status, 200);
  cut_at(it, "wide", "m");
  const auto map = cluster.layout();
  const auto cut = spot::of_item(maps::find_partition(map, 3)->from());
  const auto tell = [&](v1::PieceCommand::Step step, const std::string& key,
                        const v1::BucketRules& rules) {
    v1::Command command;
    command.mutable_piece()->set_bucket_id(std::string{cut.bucket_id()});
    command.mutable_piece()->set_key(key);
    command.mutable_piece()->set_step(step);
    *command.mutable_piece()->mutable_rules() = rules;
    std::optional<v1::CommandReply> said;
    cluster.execute("a1", maps::owner(map, spot::of(cut.bucket_id(), key))->id(), command,
                    [&](const auto& reply) { said = *reply; });
    cluster.time().run_until([&] { return said.has_value(); }, 30s);
    return said.value();
  };
  const auto closing = tell(v1::PieceCommand::CLOSE, "", {}).rules();
  ASSERT_TRUE(tell(v1::PieceCommand::TAKE, "m", closing).rules().closing());
  EXPECT_EQ(cluster.call("a2", "PUT", "/wide/z", "", "z").status, 200);
  // What the router had still under way comes late.
  EXPECT_FALSE(tell(v1::PieceCommand::TAKE, "m", closing).rules().closing());
  EXPECT_EQ(tell(v1::PieceCommand::SEAL, "", closing).status(),
            v1::CommandReply::PRECONDITION_FAILED);
  EXPECT_EQ(cluster.call("a1", "GET", "/wide/z").body, "z");
  it.expect_all_kept();
}
