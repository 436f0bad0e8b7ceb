// Emptying, rewinds, shared pages and the inventory, in a split bucket whose nodes fail.
#include "apps/backup/moment.hpp"
#include "apps/testkit/faults/chaos.hpp"
#include "apps/testkit/text.hpp"
#include "tests/cluster/busy_cluster.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/page_ledger.hpp"
#include "tests/trials/undo/undo_trial.hpp"

#include <boost/json.hpp>

namespace dunlin::testkit {
namespace {

knobs soon_swept() {
  knobs shape;
  shape.topology = topology_of(3, "15m");
  shape.tuning.collect_interval = 1s;
  shape.tuning.garbage_grace = 2s;
  shape.tuning.sweep_interval = 3s;
  shape.tuning.orphan_age = 5s;
  return shape;
}

class BucketWalks : public testing::TestWithParam<std::uint64_t> {
protected:
  BucketWalks() {
    std::cout << "seed " << GetParam() << "\n";
    cluster.start_all();
    EXPECT_TRUE(cluster.wait_until_ready(30s));
    must("PUT", "", "", "", {{"x-amz-bucket-object-lock-enabled", "true"}});
    cluster.time().run_for(3s);
  }

  std::string must(const std::string& method, const std::string& key, const std::string& query = "",
                   const std::string& body = "", const std::vector<http::header>& headers = {}) {
    const auto reply =
        cluster.call(through, method, "/" + bucket + "/" + key, query, body, headers);
    EXPECT_EQ(reply.status / 100, 2) << reply.body;
    return reply.body;
  }

  /// Writes three versions of each key, and a marker above every third.
  void fill(const std::string& folder, int keys) {
    for (int index = 0; index < 3 * keys; ++index)
      must("PUT", fmt::format("{}/{}", folder, index % keys), "", "12345");
    for (int index = 0; index < keys; index += 3)
      must("DELETE", fmt::format("{}/{}", folder, index));
  }

  void split_at(const std::string& key) {
    v1::LayoutOrder split;
    split.set_action(v1::LayoutOrder::SPLIT);
    split.set_bucket(bucket);
    split.set_key(key);
    ASSERT_EQ(cluster.order(through, split).refusal(), "");
  }

  boost::json::array rows(const std::string& query) {
    boost::json::array all;
    std::string after;
    do {
      const auto page = boost::json::parse(must("GET", "", "after=" + after + "&" + query));
      all.insert(all.end(), page.at("rows").as_array().begin(), page.at("rows").as_array().end());
      after = page.at("next").as_string();
    } while (!after.empty());
    return all;
  }

  std::vector<std::string> inventory() {
    std::vector<std::string> all;
    for (const auto& one : rows("dunlin-inventory="))
      all.push_back(std::string(one.at("key").as_string()) + " " +
                    one.at("state").as_string().c_str());
    return all;
  }

  boost::json::value await_end(const std::string& order = "dunlin-empty=") {
    boost::json::value progress;
    for (int looks = 0; looks < 200; ++looks) {
      progress = boost::json::parse(must("GET", "", order));
      if (progress.at("state") != "RUNNING") break;
      cluster.time().run_for(1s);
    }
    return progress;
  }

  void suffer_faults(const std::function<void()>& meanwhile) {
    chaos faults(cluster,
                 {{fault::crash, fault::crash_leader, fault::cut_both}, 50ms, 400ms, 50ms, 1500ms});
    faults.begin();
    meanwhile();
    faults.end();
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(60s));
  }

  std::map<std::string, std::string> contents() {
    std::map<std::string, std::string> all;
    for (const auto& one : rows("dunlin-inventory="))
      if (const std::string key(one.at("key").as_string()); one.at("state") == "current")
        all[key] = must("GET", key);
    return all;
  }

  /// Returns a time between all earlier and all later writes.
  std::string pause_writes() {
    std::int64_t last_ms = 0;
    for (const auto& one : rows("dunlin-inventory="))
      last_ms = std::max(last_ms, one.at("modified_ms").as_int64());
    cluster.time().run_for(2s);
    return std::to_string(last_ms + 1000);
  }

  std::size_t stored_pages() { return unnamed_pages(cluster, {}).size(); }
  std::ptrdiff_t pages_of(const std::string& key) {
    return std::ranges::count_if(unnamed_pages(cluster, {}), [&](const held_page& one) {
      return whose(cluster, one).value_or("").ends_with(": " + key);
    });
  }

  virtual_cluster cluster{GetParam(), soon_swept()};
  node_id through = "a1";
  std::string bucket = "walked";
};

TEST_P(BucketWalks, EmptyingOutlastsItsNodeAndLeavesOnlyWhatItMust) {
  for (const auto* folder : {"a", "m", "z"})
    fill(folder, 30);
  must("PUT", "m/held", "", "x", {{"x-amz-object-lock-legal-hold", "ON"}});
  must("PUT", "m/held", "", "y");
  must("DELETE", "m/held");
  must("PUT", "z/%01%20", "", "odd");
  must("POST", "z/open", "uploads=");
  split_at("m/2");
  cluster.time().run_for(20s);
  EXPECT_EQ(rows("dunlin-folders=").at(0), boost::json::parse(R"({"name": "a/", "objects": 20,
      "bytes": 100, "old_versions": 70, "old_bytes": 350, "delete_markers": 10})"));

  must("POST", "", "dunlin-empty=");
  cluster.crash("a1");
  through = "a2";
  cluster.time().run_for(1s);
  must("PUT", "z/later", "", "x");
  split_at("z/1");
  suffer_faults([&] { cluster.time().run_for(20s); });
  const auto progress = await_end();
  EXPECT_EQ(progress.at("state"), "DONE") << progress;
  EXPECT_EQ(progress.at("left"), 3) << progress;
  EXPECT_THAT(inventory(),
              testing::ElementsAre("m/held delete-marker", "m/held old", "z/later current"));
  EXPECT_THAT(must("GET", "", "uploads="), testing::Not(testing::HasSubstr("z/open")));
}

TEST_P(BucketWalks, ARewoundBucketEqualsItsPastAndCanBeRewoundAgain) {
  const std::string paged(20'000, '.');
  for (const auto* folder : {"a", "z"})
    fill(folder, 12);
  must("PUT", "m/large", "", "good" + paged);
  const auto past = contents();
  const auto then = pause_writes();
  for (const auto* key : {"a/0", "a/1", "a/new", "m/large", "z/1", "z/new"})
    must("PUT", key, "", "ruined" + paged);
  must("DELETE", "z/2");
  auto ruined = contents();
  split_at("m");
  cluster.time().run_for(20s);
  EXPECT_EQ(rows("dunlin-rewind-plan=&to=" + then).size(), 7U);
  const auto pages = pages_of("m/large");
  EXPECT_EQ(pages, 6);

  must("POST", "", "dunlin-rewind=&to=" + then);
  cluster.crash("a1");
  through = "a2";
  cluster.time().run_for(1s);
  must("PUT", "z/later", "", "x");
  suffer_faults([&] { cluster.time().run_for(20s); });
  const auto progress = await_end("dunlin-rewind=");
  EXPECT_EQ(progress.at("left"), 1) << progress;
  auto now = contents();
  EXPECT_EQ(now.erase("z/later"), 1U);
  EXPECT_TRUE(now == past);
  // A small object is copied, and becomes a page while its partition takes no bodies.
  EXPECT_EQ(pages_of("m/large"), pages);

  must("POST", "", fmt::format("dunlin-rewind=&to={}", progress.at("begun_ms").as_int64()));
  EXPECT_EQ(await_end("dunlin-rewind=").at("left"), 0);
  EXPECT_TRUE(contents() == ruined);
}

TEST_P(BucketWalks, SharedPagesStayUntilTheirLastVersionHasGone) {
  std::mt19937_64 random(GetParam());
  const std::string text(20'000, 's');
  std::vector<std::string> keys{"f", "a", "m", "p", "z", "f"};
  must("PUT", "f", "", text);
  cluster.time().run_for(5s);
  const auto pages = stored_pages();
  for (std::size_t index = 1; index < keys.size(); ++index)
    must("PUT", keys[index], "", "",
         {{"x-amz-copy-source", "walked/" + keys[random() % index]},
          {"x-amz-metadata-directive", "REPLACE"}});
  must("PUT", "q", "renameObject=", "", {{"x-amz-rename-source", "p"}});
  EXPECT_EQ(stored_pages(), pages);
  split_at("g");
  cluster.time().run_for(20s);
  must("PUT", "b", "renameObject=", "", {{"x-amz-rename-source", "z"}});
  EXPECT_EQ(cluster.call(through, "GET", "/walked/z").status, 404);
  const auto id_of = [](const boost::json::value& row) {
    return "versionId=" + std::string(row.at("version").as_string());
  };
  for (auto all = rows("dunlin-inventory="); !all.empty();) {
    const auto* next = all.begin() + (GetParam() % 2 == 0 ? random() % all.size() : 0);
    must("DELETE", next->at("key").as_string().c_str(), id_of(*next));
    all.erase(next);
    // The lender's partition may be sealed for a moment, until the borrowers' refuses.
    EXPECT_EQ(cluster.call(through, "DELETE", "/walked").status, all.empty() ? 204 : 409);
    cluster.time().run_for(15s);
    EXPECT_THAT(check_collected(cluster, 30s), testing::IsEmpty());
    for (const auto& one : all) {
      if (one.at("state") == "delete-marker") continue;
      ASSERT_TRUE(must("GET", one.at("key").as_string().c_str(), id_of(one)) == text) << one;
    }
  }
  EXPECT_EQ(stored_pages(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, BucketWalks, testing::ValuesIn(seeds(2)));

class OneBucketWalk : public BucketWalks {};

TEST_P(OneBucketWalk, AKeyWithMoreVersionsThanAPageGoesWhole) {
  must("PUT", "often", "", "first");
  const auto then = pause_writes();
  for (int index = 0; index < 2100; ++index)
    must(index % 700 == 699 ? "DELETE" : "PUT", "often");
  must("PUT", "rare");
  EXPECT_EQ(inventory().size(), 2102U);
  must("POST", "", "dunlin-rewind=&to=" + then);
  await_end("dunlin-rewind=");
  EXPECT_THAT(contents(), testing::ElementsAre(testing::Pair("often", "first")));
  must("POST", "", "dunlin-empty=");
  const auto progress = await_end();
  EXPECT_EQ(progress.at("removed"), 2104) << progress;
  EXPECT_THAT(inventory(), testing::IsEmpty());
}

TEST_P(OneBucketWalk, ARewindWritesOnlyForKeysThatDiffer) {
  for (int index = 0; index < 2000; ++index)
    must("PUT", std::to_string(index));
  const auto then = pause_writes();
  for (int index = 0; index < 2000; index += 20)
    must("PUT", std::to_string(index), "", "ruined");
  const auto entries = [&] {
    const auto status = cluster.status("n1");
    return std::ranges::fold_left(status.replicas(), std::uint64_t{0},
                                  [](auto sum, const auto& one) { return sum + one.applied(); });
  };
  const auto before = entries();
  must("POST", "", "dunlin-rewind=&to=" + then);
  EXPECT_EQ(await_end("dunlin-rewind=").at("restored"), 100);
  EXPECT_THAT(entries() - before, testing::AllOf(testing::Gt(0U), testing::Le(200U)));
}

TEST_P(OneBucketWalk, EmptyingSparesAnObjectThatIsReplacedAfterItWasListed) {
  const auto status = [&](const char* method, const std::string& key, const char* body = "") {
    return cluster.call(through, method, "/plain/" + key, "", body).status;
  };
  ASSERT_EQ(status("PUT", ""), 200);
  for (int index = 100; index < 1000; ++index)
    ASSERT_EQ(status("PUT", std::to_string(index)), 200);
  ASSERT_EQ(cluster.call(through, "POST", "/plain", "dunlin-empty=").status, 200);
  while (status("HEAD", "100") == 200)
    cluster.time().run_for(1ms);
  ASSERT_EQ(status("PUT", "999"), 200);
  ASSERT_EQ(status("HEAD", "998"), 200) << "the walk has already passed";
  cluster.time().run_for(10s);
  EXPECT_EQ(status("HEAD", "998"), 404);
  EXPECT_EQ(status("HEAD", "999"), 200);
}

TEST_P(OneBucketWalk, ACancelledOrderEndsWithItsFinalCounts) {
  fill("a", 200);
  EXPECT_EQ(cluster.call(through, "POST", "/walked", "dunlin-empty=&prefx=b").status, 400);
  const auto before = inventory().size();
  must("POST", "", "dunlin-empty=");
  while (inventory().size() == before)
    cluster.time().run_for(1ms);
  auto progress = boost::json::parse(must("POST", "", "cancel=&dunlin-empty="));
  if (progress.at("state") == "RUNNING") progress = await_end();
  EXPECT_EQ(progress.at("state"), "DONE") << "the turn that was under way has removed everything";
  cluster.time().run_for(10s);
  EXPECT_EQ(progress.at("removed").to_number<std::size_t>(), before - inventory().size());
}

TEST_P(OneBucketWalk, AnotherNodeEndsACancelledOrderWithoutGoingOn) {
  fill("a", 30);
  must("POST", "", "dunlin-empty=");
  cluster.crash("a1");
  through = "a2";
  must("POST", "", "cancel=&dunlin-empty=");
  EXPECT_EQ(await_end().at("state"), "CANCELLED");
  cluster.time().run_for(2min);
  EXPECT_EQ(inventory().size(), 100U);
}

TEST_P(OneBucketWalk, TheHistoryBringsBackABucketWithoutVersions) {
  bucket = "plain";
  must("PUT", "");
  const auto refusal = [&](const std::string& time) {
    return cluster.call(through, "POST", "/plain", "dunlin-rewind=&to=" + time).body;
  };
  const std::string paged(20'000, '.');
  for (int index = 0; index < 1200; ++index)
    must("PUT", std::to_string(index), "", index % 100 == 0 ? paged : "small");
  const auto too_early = pause_writes();
  EXPECT_THAT(refusal(too_early), testing::HasSubstr("does not reach"));
  virtual_surroundings around(cluster);
  backup::moment{around}.keep_history(1h);
  EXPECT_THAT(refusal(too_early), testing::HasSubstr("does not reach"));
  must("PUT", "last", "", "small");
  const auto past = contents();
  const auto then = pause_writes();
  must("PUT", "1", "tagging=", "<Tagging><TagSet></TagSet></Tagging>");
  for (int index = 0; index < 1200; ++index)
    must(index % 3 == 0 ? "DELETE" : "PUT", std::to_string(index));
  must("PUT", "note", "", paged);
  split_at("5");
  cluster.time().run_for(20s);
  const auto pages = stored_pages();
  must("POST", "", "dunlin-rewind=&to=" + then);
  const auto progress = await_end("dunlin-rewind=");
  EXPECT_EQ(progress.at("restored"), 1200) << progress;
  EXPECT_EQ(stored_pages(), pages);
  backup::moment{around}.keep_history(0s);
  EXPECT_THAT(check_collected(cluster, 60s), testing::IsEmpty());
  EXPECT_TRUE(contents() == past);
}

TEST_P(OneBucketWalk, ACancelledRewindStopsWithinItsPage) {
  for (int index = 0; index < 400; ++index)
    must("PUT", std::to_string(index), "", "good");
  const auto then = pause_writes();
  for (int index = 0; index < 400; ++index)
    must("DELETE", std::to_string(index));
  for (const auto& name : cluster.nodes())
    cluster.network().slow(name, 20ms);
  must("POST", "", "dunlin-rewind=&to=" + then);
  EXPECT_EQ(cluster.call(through, "POST", "/walked", "dunlin-rewind=&prefix=1&to=" + then).status,
            409);
  while (inventory().size() == 800)
    cluster.time().run_for(1ms);
  must("POST", "", "cancel=&dunlin-rewind=");
  const auto progress = await_end("dunlin-rewind=");
  EXPECT_EQ(progress.at("state"), "CANCELLED");
  cluster.time().run_for(1min);
  EXPECT_EQ(progress.at("restored").to_number<std::size_t>(), inventory().size() - 800);
  EXPECT_LT(inventory().size(), 1000U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, OneBucketWalk, testing::Values(11204));

TEST(UndoTrial, PassesForEachKindOfBucket) {
  for (const auto first = seeds(1).front(); const auto seed : {first, first + 1, first + 2})
    EXPECT_THAT(run_undo_trial({.seed = seed}).failures, testing::IsEmpty())
        << "dunlin-soak --undo --seed " << seed;
}

}  // namespace
}  // namespace dunlin::testkit
