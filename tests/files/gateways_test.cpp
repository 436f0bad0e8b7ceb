// A node's NFS calls are spread over several gateways, and its queries over several routers.
#include "actors/nfs_gateway/call_spreader.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/scheduling/turn_watch.hpp"
#include "tests/files/cluster_fixture.hpp"

namespace dunlin::testkit {

namespace {

using testing::Each;
using testing::Ge;
using testing::Pair;
using testing::SizeIs;

/// Counts the messages of one kind that the actors of a node get, from its creation on.
class message_count {
public:
  message_count(virtual_cluster& cluster, node_id node, const std::vector<std::string>& actors,
                std::string kind)
      : cluster_(cluster), node_(std::move(node)), kind_(std::move(kind)) {
    cluster.time().driver().set_observer(
        [](auto, caf::scheduled_actor& next) { scheduling::show_turn(&next); });
    wish_.mutable_watch()->set_watcher(1);
    for (const auto& name : actors)
      wish_.mutable_watch()->add_names(name);
    by_actor();
    wish_.mutable_watch()->set_renews(true);
  }

  std::map<std::string, std::size_t> by_actor() {
    std::optional<result<v1::Inspected>> said;
    cluster_.inspect(node_, wish_, 1s, [&](result<v1::Inspected> got) { said = std::move(got); });
    cluster_.time().run_until([&] { return said.has_value(); }, 2s);
    EXPECT_EQ(said.value().value().events_missed(), 0U);
    for (const auto& event : said->value().events())
      if (event.what().starts_with(kind_)) ++counts_[event.name()];
    return counts_;
  }

private:
  virtual_cluster& cluster_;
  node_id node_;
  std::string kind_;
  v1::Inspect wish_;
  std::map<std::string, std::size_t> counts_;
};

}  // namespace

TEST(CallSpreader, KeepsSmallCallsTogetherAndGivesEachLargeOneToAnotherGateway) {
  nfs::call_spreader spreader(3);
  for (std::size_t call = 0; call < 4 * nfs::call_spreader::run_calls; ++call)
    ASSERT_EQ(spreader.choose(200), call / nfs::call_spreader::run_calls % 3);
  for (const auto next : {1U, 2U, 0U, 1U})
    EXPECT_EQ(spreader.choose(3U << 20U), next);
}

TEST_F(Files, AllGatewaysShareTheCallsAndBytesOfOneConnection) {
  virtual_mount direct(cluster, "direct", 1);
  const auto file = run(direct.client.open(run(direct.client.mount("home")), "file"));
  const auto bytes = crypto::seeded_random(1).bytes(1U << 20U);
  const auto adoptions = reached_places().at("nfs.session_adopted");
  message_count calls(cluster, "a1", {"nfs_gateway"}, "call");
  const auto expect_at_each_gateway = [&](std::size_t count) {
    EXPECT_THAT(calls.by_actor(), testing::AllOf(SizeIs(4), Each(Pair(testing::_, count))));
  };
  for (std::size_t i = 0; i < 4; ++i)
    run(direct.client.write(file, i << 20U, bytes));
  expect_at_each_gateway(1);
  for (std::size_t i = 0; i < 4; ++i)
    EXPECT_TRUE(run(direct.client.read(file, i << 20U, bytes.size())) == bytes);
  expect_at_each_gateway(2);
  for (std::size_t i = 0; i < 4 * nfs::call_spreader::run_calls; ++i)
    EXPECT_EQ(run(direct.client.stat(file)).size(), 4 * bytes.size());
  expect_at_each_gateway(2 + nfs::call_spreader::run_calls);
  EXPECT_EQ(reached_places().at("nfs.session_adopted"), adoptions);
}

TEST_F(Files, PacksKeepTheWritesOfSeveralGateways) {
  virtual_mount direct(cluster, "direct", 1);
  const auto file = run(direct.client.open(run(direct.client.mount("home")), "file"));
  const auto packs = reached_places().at("nfs.cell_packed");
  constexpr std::size_t piece = 1000, writers = 60, rounds = 6;
  const auto bytes = crypto::seeded_random(1).bytes(piece * writers * rounds);
  for (std::size_t at = 0; at < bytes.size();) {
    std::vector<coro::task<void>> writes;
    for (; writes.size() < writers; at += piece)
      writes.emplace_back(direct.client.write(file, at, std::string_view(bytes).substr(at, piece)))
          .start();
    for (auto& one : writes) {
      ASSERT_TRUE(cluster.time().run_until([&] { return one.done(); }, 10s));
      one.take();
    }
  }
  EXPECT_GT(reached_places().at("nfs.cell_packed"), packs);
  EXPECT_TRUE(run(direct.client.read(file, 0, bytes.size())) == bytes);
}

TEST(Routers, ShareTheQueriesOfALargeNodeAndAllFindANewLeader) {
  knobs shape;
  shape.topology = files_topology();
  shape.tuning.processors = 16;
  virtual_cluster cluster(seeds(1).front(), shape);
  std::cout << "DUNLIN_SEED=" << cluster.seed() << "\n";
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  ASSERT_EQ(cluster.call("a1", "PUT", "/bucket").status, 200);
  const auto read_own_writes = [&] {
    for (int i = 0; i < 20; ++i) {
      ASSERT_EQ(cluster.call("a1", "PUT", "/bucket/key", "", std::to_string(i)).status, 200);
      for (int again = 0; again < 3; ++again)
        ASSERT_EQ(cluster.call("a1", "GET", "/bucket/key").body, std::to_string(i));
    }
  };
  message_count queries(cluster, "a1", {"router", "partition_router"}, "RoutedQuery");
  read_own_writes();
  EXPECT_THAT(queries.by_actor(), testing::AllOf(SizeIs(4), Each(Pair(testing::_, Ge(15U)))));
  // This query may make its router send commands.
  message_count rules(cluster, "a2", {"router", "partition_router"}, "RoutedQuery GetBucketRules");
  for (int i = 0; i < 4; ++i)
    EXPECT_EQ(cluster.call("a2", "GET", "/bucket", "versioning=").status, 200);
  EXPECT_THAT(rules.by_actor(), testing::ElementsAre(Pair("router", Ge(4U))));
  cluster.crash(cluster.leader_of(1));
  read_own_writes();
  EXPECT_THAT(cluster.own_ends(), testing::IsEmpty());
}

}  // namespace dunlin::testkit
