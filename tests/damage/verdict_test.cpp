// The verdict, the number of failures that a cluster survives, and whether a node can be stopped.
#include "apps/admin/admin.hpp"
#include "apps/cluster_view/redundancy.hpp"
#include "tests/regions/fixture.hpp"
#include "tests/trials/classes/class_world.hpp"
#include "tests/trials/damage/damage_world.hpp"
#include "tests/trials/role_orders.hpp"
#include "tests/trials/status_check.hpp"
#include "tests/trials/tenants/tenant_world.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;
using commands::verdict;
using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

/// What the nodes of the first region say now. A test may change their answers.
struct look {
  explicit look(virtual_cluster& cluster) : file(cluster.topology()) {
    for (const auto& node : file.nodes)
      if (auto& answer = answers.emplace_back(); cluster.runs(node.name))
        answer.status = assembly::bare_status(node, cluster.status(node.name));
  }

  commands::cluster_view view() const { return commands::view_of(file, answers); }
  auto kinds() const { return count_troubles(view()); }
  commands::stop_answer stop(const node_id& name) const {
    return can_stop(view(), groups_of(file, view()), name);
  }
  void report(std::size_t node, const std::string& kind) {
    answers[node].status->add_troubles("about " + kind);
    answers[node].status->add_trouble_kinds(kind);
  }

  topology::cluster file;
  std::vector<commands::node_answer> answers;
};

/// Each node has all roles.
struct plain_cluster : virtual_cluster {
  plain_cluster(int nodes, int voters, int copies, const std::string& sections = {})
      : virtual_cluster(1, text(nodes, voters, copies) + sections) {
    start_all();
    EXPECT_TRUE(wait_until_ready(30s));
    EXPECT_EQ(call("n1", "PUT", "/data").status, 200);
    time().run_for(10s);
  }

  static std::string text(int nodes, int voters, int copies) {
    auto all = fmt::format(
        "[cluster]\nname = 'plain'\n[metadata]\npartitions = 1\nreplicas = {}\n"
        "[objects]\nreplicas = {}\npage_bytes = '64KiB'\n",
        voters, copies);
    for (int number = 1; number <= nodes; ++number)
      all += class_world::node_table(fmt::format("n{}", number),
                                     "'database', 'storage', 'access', 'queue'", number) +
             fmt::format("s3 = '127.0.0.1:{}'\n", 9000 + number);
    return all;
  }

  void add_class(const std::string& name, const std::string& definition) {
    const auto through = roles("n1").find<classes::manager_actor>("class manager");
    const auto said = wait_for_callback<classes::ClassReport>(*this, [&](auto done) {
      order_role(*this, through, adding_class(name, definition), classes::ClassReport(),
                 std::function<void(const classes::ClassReport&)>(done));
    });
    EXPECT_EQ(said.refusal(), "");
    time().run_for(20s);
  }
};

TEST(Survival, ThreeNodesSurviveOneFailureAndThenNone) {
  plain_cluster cluster(3, 3, 3);
  const look whole(cluster);
  EXPECT_EQ(whole.view().health, verdict::ok) << whole.view().reason;
  EXPECT_EQ(whole.view().survives.failures, 1U);
  EXPECT_THAT(whole.stop("n1").obstacles, IsEmpty());
  EXPECT_THAT(whole.stop("n1").outages, IsEmpty());

  cluster.crash("n3");
  cluster.time().run_for(10s);
  const look weak(cluster);
  EXPECT_EQ(weak.view().survives.failures, 0U);
  EXPECT_EQ(weak.view().survives.by_class.at("base"), 0U) << "although two copies are left";
  EXPECT_THAT(to_text(weak.view()), HasSubstr("nodes that may fail: 0 (limited by the metadata"));
  EXPECT_THAT(weak.stop("n1").obstacles, ElementsAre(HasSubstr("while n3 is down")));
  EXPECT_THAT(weak.stop("n3").obstacles, IsEmpty());
}

TEST(Survival, ANodeDoesNotCountWhileItsSnapshotIsMadeAndFetched) {
  knobs shape;
  shape.topology = plain_cluster::text(3, 3, 3);
  shape.checkpoint_bytes = 4U << 10U;
  shape.tuning.laggard_bytes_max = 8U << 10U;
  shape.tuning.snapshot_piece_bytes = 128;
  virtual_cluster cluster(1, shape);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  ASSERT_EQ(cluster.call("n1", "PUT", "/data").status, 200);
  cluster.crash("n3");
  for (auto number = 0; number < 200; ++number)
    ASSERT_EQ(cluster.call("n1", "PUT", fmt::format("/data/{:0200}", number)).status, 200);
  const auto applied_at = [&](const node_id& name) {
    const auto status = cluster.status(name);
    return status.replicas_size() == 2 ? status.replicas(1).applied() : 0;
  };
  const auto written = applied_at("n1");
  cluster.start("n3");
  cluster.time().run_for(2s);
  auto looks = 0;
  for (look behind(cluster); applied_at("n3") < written; behind = look(cluster)) {
    ASSERT_LT(++looks, 120);
    ASSERT_THAT(behind.kinds(), Contains(Key("replica_behind"))) << looks;
    EXPECT_EQ(behind.view().survives.failures, 0U);
    EXPECT_THAT(behind.stop("n2").obstacles, Contains(HasSubstr("partition 1 is catching up")));
    cluster.time().run_for(1s);
  }
  EXPECT_GE(looks, 3);
  cluster.time().run_for(5s);
  EXPECT_EQ(look(cluster).view().health, verdict::ok) << look(cluster).view().reason;
}

TEST(Survival, TheWeakestClassCountsAndTheNumberIsTrue) {
  plain_cluster cluster(5, 5, 3);
  EXPECT_EQ(look(cluster).view().survives.failures, 2U);
  cluster.add_class("coded", "data: 4 parity: 1 per_domain: 1");
  const auto survives = look(cluster).view().survives;
  EXPECT_EQ(survives.failures, 1U);
  EXPECT_EQ(survives.limited_by, "the data of class coded");
  EXPECT_EQ(survives.by_class.at("base"), 2U);

  const std::string body(200'000, 'b');
  for (int key = 0; key < 8; ++key)
    ASSERT_EQ(cluster.call("n1", "PUT", fmt::format("/data/{}", key), "", body).status, 200);
  cluster.time().run_for(1s);
  cluster.crash("n4");
  cluster.crash("n5");
  cluster.time().run_for(10s);
  for (int key = 0; key < 8; ++key)
    EXPECT_TRUE(cluster.call("n1", "GET", fmt::format("/data/{}", key)).body == body) << key;
  EXPECT_EQ(look(cluster).view().survives.by_class.at("base"), 0U);
}

TEST(Survival, ANodeThatLacksCopiesDoesNotCount) {
  plain_cluster cluster(5, 5, 3);
  auto said = cluster.status("n2");
  said.mutable_storage()->set_lacking(7);
  look now(cluster);
  now.answers[1].status = assembly::bare_status(now.file.nodes[1], said);
  EXPECT_EQ(now.view().survives.failures, 1U);
  EXPECT_THAT(now.stop("n1").obstacles, ElementsAre(HasSubstr("n2 reports: 7 copies")));
  EXPECT_THAT(now.stop("n2").obstacles, IsEmpty());
}

TEST(Survival, ANodeThatIsCutOffDoesNotCount) {
  plain_cluster cluster(3, 3, 3);
  cluster.network().cut_both("n1", "n2");
  cluster.network().cut_both("n1", "n3");
  cluster.time().run_for(20s);
  const look now(cluster);
  EXPECT_THAT(now.view().reason, HasSubstr("n1: it is cut off from all other nodes"));
  EXPECT_EQ(now.view().survives.failures, 0U);
  EXPECT_THAT(now.stop("n2").obstacles, ElementsAre(HasSubstr("cut off")));
  EXPECT_THAT(now.stop("n1").obstacles, IsEmpty());

  cluster.network().heal_all();
  cluster.time().run_for(20s);
  EXPECT_EQ(look(cluster).view().health, verdict::ok) << look(cluster).view().reason;
}

TEST(Survival, ABrokenLinkCostsOneOfItsNodes) {
  plain_cluster cluster(3, 3, 3);
  cluster.network().cut_both("n1", "n2");
  cluster.time().run_for(20s);
  const look now(cluster);
  EXPECT_THAT(now.view().reason, HasSubstr("n1 and n2 have no link"));
  EXPECT_EQ(now.view().survives.failures, 0U);
  EXPECT_EQ(now.view().survives.losses, 2U);
  EXPECT_THAT(now.stop("n3").obstacles, ElementsAre(HasSubstr("no link")));
  EXPECT_THAT(now.stop("n1").obstacles, IsEmpty());
  EXPECT_THAT(now.stop("n2").obstacles, IsEmpty());
}

TEST(Verdict, NamesClosedBulkPortsAndTheWritesThatFail) {
  plain_cluster cluster(3, 3, 3);
  for (const auto& name : cluster.nodes())
    cluster.network().close_bulk_port(name, true);
  const std::string body(100'000, 'b');
  status_check honest, blind;
  for (const auto end = cluster.time().now() + 90s; cluster.time().now() < end;) {
    ASSERT_GE(cluster.call("n1", "PUT", "/data/key", "", body).status, 500);
    cluster.time().run_for(3s);
    honest.look(cluster);
    blind.look(cluster.time().now(), cluster.results(), [] { return true; });
  }
  EXPECT_THAT(honest.mistakes(), IsEmpty());
  EXPECT_THAT(blind.mistakes(), ElementsAre(HasSubstr("the status is ok")));
  const auto view = look(cluster).view();
  EXPECT_THAT(view.reason, HasSubstr("n1 cannot reach the bulk port of n2"));
  EXPECT_THAT(view.reason, HasSubstr("recent S3 writes have failed"));
  EXPECT_TRUE(view.serves);

  for (const auto& name : cluster.nodes())
    cluster.network().close_bulk_port(name, false);
  cluster.time().run_for(5s);
  for (int count = 0; count < 3; ++count)
    ASSERT_EQ(cluster.call("n1", "PUT", "/data/key", "", body).status, 200);
  EXPECT_EQ(look(cluster).view().health, verdict::ok) << look(cluster).view().reason;
}

TEST(Verdict, CountsRefusalsOfAFullGateButNoMistakesOfClients) {
  plain_cluster cluster(1, 1, 1, "[s3]\nrequests_max = 1\n");
  auto stranger = cluster.root();
  stranger.access_key = "UNKNOWN";
  int throttled = 0;
  for (int count = 0; count < 1800; ++count) {
    cluster.send_as(stranger, "n1", "GET", "/data/key", "", "",
                    [&](const auto& answer) { throttled += answer.status == 503 ? 1 : 0; });
    cluster.time().run_for(8ms);
  }
  EXPECT_GT(throttled, 0);
  EXPECT_EQ(look(cluster).view().health, verdict::ok) << look(cluster).view().reason;

  cluster.send_slowly("n1", "/data/slow", "body", 2, 25s, [](const auto&) {});
  for (int count = 0; count < 20; ++count) {
    cluster.time().run_for(1s);
    ASSERT_EQ(cluster.call("n1", "GET", "/data").status, 503);
  }
  const look now(cluster);
  EXPECT_THAT(now.view().reason, HasSubstr("s3.requests_max is reached"));
  EXPECT_THAT(now.stop("n1").obstacles, IsEmpty());
  cluster.time().run_for(30s);
  EXPECT_EQ(look(cluster).view().health, verdict::ok);
}

TEST(StatusCheck, WaitsForAWholeMinuteOfFailures) {
  status_check check;
  virtual_cluster::result_counts results;
  auto pass = [&, now = 0s](std::chrono::seconds span, unsigned all, unsigned failed) mutable {
    for (const auto end = now + span; now < end;) {
      results = {results.all + all, results.failed + failed};
      check.look(now += 1s, results, [] { return true; });
    }
  };
  pass(100s, 0, 0);
  pass(50s, 1000, 1000);
  pass(10s, 2, 1);
  pass(50s, 3, 2);
  EXPECT_THAT(check.mistakes(), IsEmpty());
  pass(10s, 3, 2);
  EXPECT_THAT(check.mistakes(), ElementsAre(HasSubstr("since 160 s")));
}

TEST(Verdict, TheSpaceOfADrainedNodeIsNotFree) {
  plain_cluster cluster(4, 3, 3);
  v1::LayoutOrder drain;
  drain.set_action(v1::LayoutOrder::DRAIN);
  drain.set_node("n4");
  ASSERT_EQ(cluster.order("n1", drain).refusal(), "");
  cluster.time().run_for(5s);
  const auto view = look(cluster).view();
  EXPECT_FALSE(view.nodes[2].is_drained);
  EXPECT_TRUE(view.nodes[3].is_drained);
  EXPECT_THAT(to_text(view), testing::ContainsRegex("n4 [^\n]* drained "));
  EXPECT_THAT(to_json(view), HasSubstr(R"("drained":true)"));
}

TEST(Verdict, AClassWithLostObjectsIsUnreadable) {
  damage_world world(1);
  world.put("coded", "whole", 100'000);
  const auto lost = world.put("coded", "lost", 100'000);
  world.erase_pages(lost);
  world.scrub("coded");
  const auto ask = [&](classes::ClassOrder::Action action) {
    classes::ClassOrder order;
    order.set_action(action);
    order.set_bucket("coded");
    return order_class(world.cluster, order);
  };
  const auto unreadable = [&](classes::ClassOrder::Action action) {
    const auto report = ask(action);
    return std::ranges::count(report.classes(), "unreadable", &v1::ClassState::state);
  };
  EXPECT_EQ(unreadable(classes::ClassOrder::LIST), 1);
  const auto shown = ask(classes::ClassOrder::SHOW);
  ASSERT_EQ(shown.shares_size(), 1);
  EXPECT_EQ(shown.shares(0).unreadable_bytes(), 100'000U);

  world.remove(lost);
  world.await("the list is empty", [&] { return world.listed().empty(); });
  EXPECT_EQ(unreadable(classes::ClassOrder::LIST), 0);
  EXPECT_EQ(ask(classes::ClassOrder::SHOW).shares(0).unreadable_bytes(), 0U);
}

TEST(CanStop, OnlyTroublesAboutCopiesAreObstacles) {
  plain_cluster cluster(3, 3, 3);
  for (const auto* kind : {"events", "replication", "abandoned_versions", "regions",
                           "external_store", "requests", "a kind of the future"}) {
    look now(cluster);
    now.report(1, kind);
    now.answers[0].status->mutable_partitions(0)->set_lost_objects(1);
    EXPECT_EQ(now.view().health, verdict::degraded) << kind;
    EXPECT_THAT(now.stop("n1").obstacles, IsEmpty()) << kind;
  }
  for (const auto* kind : {"hanging_disk", "damaged_metadata", "replicas_differ"}) {
    look now(cluster);
    now.report(1, kind);
    EXPECT_THAT(now.stop("n1").obstacles, Contains(HasSubstr(kind)));
    EXPECT_EQ(now.view().survives.failures, 0U) << kind;
  }
}

TEST(CanStop, ANodeOfRelease22IsJudgedByTheNamesOfItsTroubles) {
  plain_cluster cluster(3, 3, 3);
  look now(cluster);
  const auto obstacles = [&](const std::string& name) {
    auto status = cluster.status("n2");
    status.add_troubles("about " + name);
    status.add_trouble_names(name);
    now.answers[1].status = assembly::bare_status(now.file.nodes[1], status);
    return now.stop("n1").obstacles;
  };
  EXPECT_THAT(obstacles("event target hook"), IsEmpty());
  EXPECT_EQ(now.view().health, verdict::degraded);
  for (const auto* name :
       {"pages", "disk of partition 1", "hanging disk /a", "metadata of partition 0",
        "rows of partition 1", "layout", "founding of n3", "voters of partition 1"})
    EXPECT_THAT(obstacles(name), Contains(HasSubstr(name)));
}

TEST(CanStop, TheOnlyNodeMayStopWithAWarning) {
  plain_cluster cluster(1, 1, 1);
  const look now(cluster);
  EXPECT_EQ(now.view().health, verdict::ok);
  EXPECT_EQ(now.view().survives.failures, 0U);
  EXPECT_THAT(now.stop("n1").obstacles, IsEmpty());
  EXPECT_THAT(now.stop("n1").outages, Contains(HasSubstr("fewer than 3 replicas")));
}

TEST(Verdict, ThreeNodesWithOneCopyOfEverythingAreNotOk) {
  plain_cluster cluster(3, 1, 1);
  EXPECT_THAT(look(cluster).kinds(), ElementsAre(Key("single_copy")));
  EXPECT_THAT(look(cluster).stop("n1").obstacles, IsEmpty());
  cluster.add_class("safe", "copies: 3 per_domain: 1");
  const auto view = look(cluster).view();
  EXPECT_EQ(view.health, verdict::ok) << view.reason;
  EXPECT_THAT(view.warnings, ElementsAre(HasSubstr("one copy of some metadata")));
}

TEST(Verdict, AClassThatRefusesObjectsIsFull) {
  class_world world(1, {});
  world.use(adding_class("racked", "copies: 2 per_domain: 1 labels: 'rack=r1'"));
  world.put("fits", 100'000);
  world.cluster.time().run_for(10s);
  EXPECT_THAT(look(world.cluster).kinds(), IsEmpty());
  world.cluster.fill_disk("s1", 1U << 20U);
  world.cluster.time().run_for(5s);
  EXPECT_EQ(world.cluster.call("a1", "PUT", "/data/more", "", world.random_bytes(100'000)).status,
            507);
  const auto view = look(world.cluster).view();
  EXPECT_EQ(view.health, verdict::degraded);
  EXPECT_THAT(view.reason,
              HasSubstr("all new objects of class racked are refused, the disks of s1 are full"));
}

TEST(Verdict, ItWarnsBeforeADiskIsFull) {
  plain_cluster cluster(1, 1, 1);
  EXPECT_THAT(look(cluster).view().nodes[0].warnings, IsEmpty());
  cluster.fill_disk("n1", cluster.status("n1").folder_size_bytes() / 100 * 8);
  const auto view = look(cluster).view();
  EXPECT_EQ(view.health, verdict::ok) << view.reason;
  EXPECT_THAT(view.nodes[0].warnings, ElementsAre(HasSubstr("less than 10 % of the space")));
}

TEST(Verdict, ARemovedNodeInAnOutdatedFileGetsNoWarning) {
  plain_cluster cluster(3, 3, 3);
  look now(cluster);
  now.file.nodes.emplace_back(now.file.nodes[0]).name = "gone";
  for (auto& one : now.answers)
    one.status->mutable_roster()->add_removed("gone");
  EXPECT_EQ(now.view().nodes[3].state, "removed");
  EXPECT_THAT(now.view().nodes[3].warnings, IsEmpty());
}

TEST(Verdict, EachRegionReportsTheBucketsOfALostOne) {
  joined_world world(south);
  world.lose(west);
  EXPECT_EQ(world.order("n1", "promote", west).refusal(), "");
  EXPECT_THAT(world.troubles_in(east), HasSubstr("readmitted or replaced: far")) << "at once";
  world.time().run_for(5s);
  EXPECT_THAT(world.troubles_in(south), HasSubstr("readmitted or replaced: far"));
}

/// The rule's role has no permissions.
void add_failing_rule(tenant_world& world, const customer& who) {
  const auto copies = who.bucket + "-copies";
  world.must_as(who.root, "PUT", "/" + copies);
  for (const auto& bucket : {who.bucket, copies})
    world.must_as(who.root, "PUT", "/" + bucket + "?versioning=",
                  "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  world.must_iam(
      who.root, "CreateRole",
      {{"RoleName", "weak"},
       {"AssumeRolePolicyDocument",
        allowing(R"("Action": "sts:AssumeRole", "Principal": {"Service": "s3.amazonaws.com"})")}});
  world.must_as(who.root, "PUT", "/" + who.bucket + "?replication=",
                fmt::format("<ReplicationConfiguration><Role>arn:aws:iam::{}:role/weak</Role>{}"
                            "</ReplicationConfiguration>",
                            who.account, replication_rule(copies)));
  world.must_as(who.root, "PUT", "/" + who.bucket + "/key", "x");
  world.time().run_for(90s);
}

TEST(Verdict, ATenantsMistakeIsAWarningAndAnOperatorCanDisableTheRule) {
  tenant_world world(1);
  const auto tenant = world.add_customer("one");
  add_failing_rule(world, tenant);
  EXPECT_THAT(look(world).kinds(), IsEmpty());
  EXPECT_THAT(world.status("n1").warnings(), Contains(HasSubstr("of-one needs attention")));

  auto order = standby_order(ReplicationOrder::DISABLE, tenant.bucket);
  order.set_rule("other");
  EXPECT_THAT(world.ask(first_site, order).refusal(), HasSubstr("has no replication rule"));
  order.set_rule("r1");
  world.must(first_site, order);
  world.time().run_for(30s);
  EXPECT_THAT(world.must_as(tenant.root, "GET", "/of-one?replication=").body,
              HasSubstr("</Priority><Status>Disabled"));
  EXPECT_THAT(look(world).kinds(), IsEmpty());
  EXPECT_THAT(world.status("n1").warnings(), testing::Not(Contains(HasSubstr("needs attention"))));
}

TEST(Verdict, AVersionThatWasGivenUpOutlastsARestartUntilItIsAccepted) {
  tenant_world world(1);
  const auto own = world.add_customer("default");
  add_failing_rule(world, own);
  EXPECT_THAT(look(world).kinds(), ElementsAre(Key("replication")));
  EXPECT_THAT(look(world).stop("n1").obstacles, IsEmpty());

  world.must(first_site, standby_order(ReplicationOrder::DISABLE, own.bucket));
  world.time().run_for(30s);
  world.crash("n1");
  world.start("n1");
  world.time().run_for(30s);
  EXPECT_THAT(look(world).kinds(), ElementsAre(Key("abandoned_versions")));
  EXPECT_THAT(look(world).view().reason, HasSubstr("1 version of of-default will not be"));

  const auto accepting = standby_order(ReplicationOrder::ACCEPT, own.bucket);
  world.must(first_site, accepting);
  world.time().run_for(2s);
  EXPECT_THAT(look(world).kinds(), IsEmpty());
  EXPECT_THAT(world.ask(first_site, accepting).refusal(), HasSubstr("no version"));
}

}  // namespace
}  // namespace dunlin::testkit
