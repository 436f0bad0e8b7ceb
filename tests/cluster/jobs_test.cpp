// Every background job reports the loss of a partition, and recovers from it.
#include "runtime/files/rules.hpp"
#include "runtime/jobs/registry.hpp"
#include "tests/trials/classes/class_world.hpp"
#include "tests/trials/files/snapshot_workload.hpp"
#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/role_orders.hpp"
#include "tests/trials/tenants/tenant_world.hpp"

#include <gmock/gmock.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;
using jobs::JobStatus;

/// A new job needs a row here, with a partition that it uses, and work in EveryJob::SetUp().
const std::map<std::string, partition_id> partition_of_job{
    {"check_damage", 0},     {"scrub", 0},        {"clean_files", 1},      {"deliver_usage", 1},
    {"end_transactions", 1}, {"expire", 1},       {"measure_space", 1},    {"reclaim", 1},
    {"recode", 1},           {"replicate", 1},    {"resume_deletions", 0}, {"export_sizes", 1},
    {"walk_buckets", 0},     {"share_quotas", 1}, {"seal_secrets", 0},     {"keep_snapshots", 1},
    {"collect_garbage", 1},
};

/// Each partition has one replica, and the root partition is not on the node of partition 1.
knobs cluster_for_jobs() {
  knobs made;
  made.topology =
      "[cluster]\nname = 'jobs'\n[metadata]\npartitions = 1\nreplicas = 1\n[objects]\nreplicas = "
      "1\n[tenants]\nspace_interval = '60s'\n" +
      class_world::node_table("a1", "'access', 'storage', 'queue', 'balancer'", 0) +
      "s3 = '127.0.0.1:7000'\nleg = '127.0.0.1:7004'\nbalancer = '127.0.0.1:7005'\n" +
      class_world::node_table("d1", "'database'", 1) +
      class_world::node_table("d2", "'database'", 2);
  made.tuning = {.collect_interval = 5s, .sweep_interval = 10s};
  return made;
}

class EveryJob : public ::testing::TestWithParam<std::pair<const std::string, partition_id>> {
protected:
  void SetUp() override {
    cluster.sealing_keys().emplace_back(32, 'n');
    cluster.start_all();
    ASSERT_TRUE(cluster.wait_until_ready(30s));
    for (const auto* bucket : {"/data", "/copy"}) {
      put(bucket, "", "");
      put(bucket, "versioning=",
          "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
    }
    put("/data", "lifecycle=",
        "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>9</"
        "Days></Expiration></Rule></LifecycleConfiguration>");
    create_role();
    put("/data", "replication=", replication_configuration(replication_rule("copy")));
    ASSERT_EQ(order_class(cluster, adding_store("far")).refusal(), "");
    const auto created = wait_for_callback<TenantReport>(cluster, [&](auto done) {
      order_role(cluster, cluster.roles("a1").find<tenants::desk_actor>("tenant manager"),
                 tenant_order(TenantOrder::CREATE, "one"), TenantReport(),
                 std::function<void(const TenantReport&)>(done));
    });
    ASSERT_EQ(created.refusal(), "");
    create_file_bucket(cluster, "home");
    if (GetParam().first == "end_transactions" || GetParam().first == "share_quotas")
      split_file_bucket();
    if (GetParam().first == "keep_snapshots") {
      ASSERT_EQ(order_bucket(cluster, "a1", taking_snapshot("home", "first")).refusal(), "");
    }
    if (GetParam().first == "check_damage") lose_an_object();
    cluster.time().run_for(35s);
    put("/copy/key", "", "leaves a usage record");
  }

  void put(const std::string& path, const std::string& query, const std::string& body) {
    const auto said = cluster.call("a1", "PUT", path, query, body);
    ASSERT_EQ(said.status, 200) << said.body;
  }
  void create_role() {
    auto who = cluster.root();
    who.service = "iam";
    const auto said = wait_for_callback<virtual_cluster::answer>(cluster, [&](auto done) {
      cluster.send_as(
          who, "a1", "POST", "/", "",
          "Action=CreateRole&RoleName=copier&AssumeRolePolicyDocument=" +
              allowing(R"("Action":"sts:AssumeRole","Principal":{"Service":"s3.amazonaws.com"})"),
          done, {{"Content-Type", "application/x-www-form-urlencoded"}});
    });
    ASSERT_EQ(said.status, 200) << said.body;
  }
  void lose_an_object() {
    put("/copy/lost", "", std::string(20'000, 'x'));
    const auto store = cluster.pages("a1");
    ASSERT_TRUE(store->free(store->pages_after("", 1)->at(0).page, 1));
    ASSERT_EQ(cluster.call("a1", "GET", "/copy/lost").status, 500);
  }
  void split_file_bucket() {
    v1::LayoutOrder split;
    split.set_action(v1::LayoutOrder::SPLIT);
    split.set_bucket("home");
    split.set_key(files::shard_key(files::shard_count / 2));
    ASSERT_EQ(cluster.order("a1", split).refusal(), "");
  }

  jobs::JobReport report_of(const node_id& node) {
    return cluster.roles(node).find<std::shared_ptr<jobs::registry>>("jobs")->report();
  }
  /// Returns the job's status once it has that state, or else after three minutes.
  JobStatus await_state(const node_id& node, JobStatus::State wanted) {
    for (const auto end = cluster.time().now() + 3min;; cluster.time().run_for(1s)) {
      const auto report = report_of(node);
      const auto own = std::ranges::find(report.jobs(), GetParam().first, &JobStatus::name);
      if (own->state() == wanted || cluster.time().now() >= end) return *own;
    }
  }

  virtual_cluster cluster{1, cluster_for_jobs()};
};

TEST_P(EveryJob, ShowsTheLossOfItsPartitionUntilThatIsBack) {
  const auto& [name, partition] = GetParam();
  node_id owner;
  for (const auto& node : cluster.nodes())
    for (const auto report = report_of(node); const auto& one : report.jobs()) {
      // These are idle without a backlog. tests/security/audit_delivery_test.cpp makes them fail.
      if (one.name().starts_with("deliver_a") || one.name() == "save_key_uses") continue;
      // This one is idle without declarations. declarations_test.cpp makes it fail.
      if (one.name() == "apply_declarations") continue;
      // This one waits while any node is down. tests/security/sealing_test.cpp checks that.
      if (one.name() == "rewrap_keys") continue;
      // This one needs an archive. backup_schedule_test.cpp makes it fail.
      if (one.name() == "back_up") continue;
      // These need pages to move, or old ones. tests/unit/collector makes the sweep fail.
      if (one.name() == "carry_pages" || one.name() == "sweep_orphans") continue;
      ASSERT_TRUE(partition_of_job.contains(one.name()))
          << "this test lacks the job " << one.name();
      ASSERT_EQ(one.error(), "") << one.name();
      if (one.name() == name && one.state() == JobStatus::OK) owner = node;
    }
  ASSERT_NE(owner, "") << "no node runs the job";
  const auto lost = cluster.partition_nodes(partition).at(0);
  ASSERT_NE(lost, owner);

  cluster.crash(lost);
  const auto failing = await_state(owner, JobStatus::FAILING);
  ASSERT_EQ(failing.state(), JobStatus::FAILING);
  EXPECT_THAT(failing.error(), ::testing::ContainsRegex("not (answer|confirmed)"));
  // Jobs with a sentence of their own are found by it, because other jobs have the same error.
  const std::map<std::string, std::string> sentences{
      {"deliver_usage", "usage records wait"},
      {"measure_space", "cannot be measured"},
      {"replicate", "the replication of data needs attention"}};
  const auto notice =
      sentences.contains(name) ? sentences.at(name) : "the job " + name + " fails: ";
  EXPECT_THAT(cluster.status(owner).troubles(),
              ::testing::Contains(::testing::ContainsRegex(notice + ".*not (answer|confirmed)")));

  cluster.start(lost);
  const auto recovered = await_state(owner, JobStatus::OK);
  EXPECT_EQ(recovered.error(), "");
  EXPECT_GT(recovered.last_success_ms(), failing.last_error_ms());
  cluster.time().run_for(20s);
  EXPECT_THAT(cluster.status(owner).troubles(), ::testing::IsEmpty());
  EXPECT_THAT(cluster.own_ends(), ::testing::IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(Jobs, EveryJob, ::testing::ValuesIn(partition_of_job),
                         [](const auto& row) { return row.param.first; });

TEST(CarrierJob, CountsTheRoundsOfANodeThatTakesOverPages) {
  auto shape = cluster_for_jobs();
  shape.topology += class_world::node_table("s1", "'storage'", 3);
  virtual_cluster cluster(1, shape);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  const auto carrier = [&] {
    const auto report = cluster.roles("a1").find<std::shared_ptr<jobs::registry>>("jobs")->report();
    return *std::ranges::find(report.jobs(), "carry_pages", &JobStatus::name);
  };
  const auto before = carrier().items();
  v1::LayoutOrder drain;
  drain.set_action(v1::LayoutOrder::DRAIN);
  drain.set_node("s1");
  ASSERT_EQ(cluster.order("a1", drain).refusal(), "");
  cluster.time().run_for(2min);
  EXPECT_GT(carrier().items(), before);
  EXPECT_GT(carrier().successes(), 0U);
  EXPECT_EQ(carrier().error(), "");
}

}  // namespace
}  // namespace dunlin::testkit
