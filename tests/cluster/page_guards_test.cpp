// Copies of a page that differ, and the replica sets of direct writes.
#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/extents/extent_store.hpp"
#include "runtime/tickets/tickets.hpp"
#include "tests/cluster/topologies.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <boost/json.hpp>

using namespace dunlin;
using namespace std::chrono_literals;

namespace {

struct PageGuards : testing::Test {
  static testkit::knobs shape() {
    testkit::knobs made{
        "[cluster]\nname = \"pages\"\nfolder = \"/virtual\"\n[objects]\nreplica_sets = "
        "512\nscrub_interval = \"1m\"\n"};
    for (const auto n : {1, 2, 3}) {
      made.topology += fmt::format(
          "[[node]]\nname = \"n{}\"\nroles = [\"database\", \"storage\", \"access\"]\n", n);
      for (auto port = 7000 + 10 * n; const auto* key : {"control", "bulk", "admin", "s3", "pages"})
        made.topology += fmt::format("{} = \"127.0.0.1:{}\"\n", key, ++port);
    }
    made.tuning.garbage_grace = made.tuning.collect_interval = 1s;
    made.streams = true;
    return made;
  }
  void SetUp() override {
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(20s));
    ASSERT_EQ(cluster.call("n1", "PUT", "/work").status, 200);
  }
  testkit::virtual_cluster cluster{1, shape()};
};

}  // namespace

TEST_F(PageGuards, TheScrubReportsCopiesThatDifferUntilTheObjectIsWrittenAgain) {
  const std::string body(30'000, 'a');
  ASSERT_EQ(cluster.call("n1", "PUT", "/work/ledger", "", body).status, 200);
  cluster.time().run_for(1s);
  const auto store = std::dynamic_pointer_cast<extents::extent_store>(cluster.pages("n2"));
  const auto held = store->pages_after("", 1)->at(0);
  const auto item = *store->item_of(held.page);
  ASSERT_TRUE(store->free(held.page, 1));
  ASSERT_TRUE(store->append(
      {held.page, held.replica_set, item, std::make_shared<const std::string>(body.size(), 'b')}));
  ASSERT_TRUE(store->sync());
  cluster.time().run_for(3min);
  EXPECT_THAT(cluster.status("n2").troubles(), testing::Contains(testing::HasSubstr("differ")));
  EXPECT_THAT(cluster.error_lines(), testing::Contains(testing::HasSubstr("ledger")));
  ASSERT_EQ(cluster.call("n1", "PUT", "/work/ledger", "", body).status, 200);
  cluster.time().run_for(30s);
  EXPECT_THAT(cluster.status("n2").troubles(), testing::IsEmpty());
}

TEST_F(PageGuards, DirectWritesUseAllReplicaSets) {
  const tickets::sealer seals{cluster.tokens("n1").front()};
  std::uint32_t highest = 0;
  for (auto i = 0; i < 20; ++i) {
    const auto plan =
        boost::json::parse(cluster.call("n1", "POST", "/work/k", "dunlin-plan=&size=99999").body);
    highest = std::max(highest, seals.open(plan.at("ticket").as_string(), 0)->run().replica_set());
  }
  EXPECT_GT(highest, 255);
}

TEST_F(PageGuards, ManyObjectsAreFreedWithFewSyncs) {
  constexpr auto objects = 200;
  std::string deletion = "<Delete>";
  for (auto i = 0; i < objects; ++i) {
    ASSERT_EQ(
        cluster.call("n1", "PUT", fmt::format("/work/{}", i), "", std::string(17'000, 'x')).status,
        200);
    deletion += fmt::format("<Object><Key>{}</Key></Object>", i);
  }
  ASSERT_EQ(cluster.call("n1", "POST", "/work", "delete=", deletion + "</Delete>").status, 200);
  const auto before = cluster.disk("n2").counted().syncs;
  ASSERT_TRUE(cluster.time().run_until([&] { return cluster.pages("n2")->held() == 0; }, 30s));
  EXPECT_LT(cluster.disk("n2").counted().syncs - before, objects / 3);
}
