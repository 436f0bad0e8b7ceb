#include "apps/cluster_view/cluster_view.hpp"

#include "messages/release.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/json.hpp>

namespace cluster_view_test {

using namespace dunlin;
using commands::verdict;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

namespace {

topology::cluster three() {
  topology::cluster made;
  made.options.name = "test";
  made.options.partitions = 1;
  for (const auto* name : {"n1", "n2", "n3"}) {
    auto& node = made.nodes.emplace_back();
    node.name = name;
    node.roles = {topology::role::database, topology::role::storage, topology::role::access};
    node.s3 = topology::endpoint{"127.0.0.1", static_cast<std::uint16_t>(7000 + made.nodes.size())};
  }
  return made;
}

admin_api::Replica replica(partition_id id, const node_id& self, const node_id& leader,
                           std::uint64_t term = 3) {
  admin_api::Replica said;
  said.set_id(id);
  said.set_role(self == leader ? "leader" : "follower");
  said.set_leader(leader);
  said.set_term(term);
  for (const auto* name : {"n1", "n2", "n3"})
    said.add_members(name);
  if (id == 0) return said;
  said.set_first_hash("0x0000000000000000");
  said.set_last_hash("0xffffffffffffffff");
  return said;
}

commands::node_answer well(const node_id& name, const node_id& leader = "n1") {
  admin_api::NodeStatus status;
  status.set_name(name);
  status.set_pid(100);
  for (const auto* role : {"database", "storage", "access"})
    status.add_roles(role);
  status.set_state("ready");
  status.set_s3("http://127.0.0.1:7001");
  for (const partition_id id : {0U, 1U})
    *status.add_partitions() = replica(id, name, leader);
  return {status, {}};
}

const commands::node_answer gone{{}, "unavailable"};

}  // namespace

TEST(ClusterView, OfManyPartitionsWithoutALeaderSomeAreNamed) {
  auto cluster = three();
  cluster.options.partitions = 1000;
  EXPECT_THAT(commands::view_of(cluster, {gone, gone, gone}).reason,
              HasSubstr("no leader: partition 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 991 more; down"));
}

TEST(ClusterView, SaysWhatToDoAboutNodesThatAreTooOldForTheOthers) {
  const auto view_with = [](const char* first, const char* others) {
    auto answers = std::vector{well("n1"), well("n2"), well("n3")};
    for (auto& one : answers)
      one.status->set_version(one.status->name() == "n1" ? first : others);
    return commands::view_of(three(), answers);
  };
  const auto newest = fmt::format("{}.0.0", newest_release);
  const auto previous = fmt::format("{}.0.0", oldest_peer_release);
  EXPECT_THAT(view_with(newest.c_str(), "17.0.0").reason,
              HasSubstr("on n2, n3 is too old to run beside n1: stop all nodes"));
  EXPECT_EQ(view_with(newest.c_str(), previous.c_str()).health, verdict::ok);
  EXPECT_EQ(view_with("17.0.0", "17.0.0").health, verdict::ok);
}

TEST(ClusterView, IsNotOkWhileFullDisksRefuseEveryObject) {
  auto answers = std::vector{well("n1"), well("n2"), well("n3")};
  (*answers[0].status->mutable_storage())["full"] = 1;
  EXPECT_EQ(commands::view_of(three(), answers).health, verdict::ok);
  (*answers[2].status->mutable_storage())["full"] = 1;
  const auto view = commands::view_of(three(), answers);
  EXPECT_EQ(view.health, verdict::degraded);
  EXPECT_THAT(view.reason, HasSubstr("all new objects are refused, the disks of n1, n3 are full"));
}

TEST(ClusterView, IsOkWhenEveryNodeIsReadyAndEveryPartitionLed) {
  const auto view = commands::view_of(three(), {well("n1"), well("n2"), well("n3")});
  EXPECT_EQ(view.health, verdict::ok);
  ASSERT_EQ(view.partitions.size(), 2u);
  EXPECT_EQ(view.partitions[0].range, "root");
  EXPECT_EQ(view.partitions[1].range, "0x0000000000000000-0xffffffffffffffff");
  EXPECT_EQ(view.partitions[1].leader, "n1");
  EXPECT_THAT(view.partitions[1].replicas, ElementsAre("n1", "n2", "n3"));
}

TEST(ClusterView, IsDegradedWhenANodeIsDownButTheRestLeads) {
  const auto view = commands::view_of(three(), {well("n1", "n2"), well("n2", "n2"), gone});
  EXPECT_EQ(view.health, verdict::degraded);
  EXPECT_EQ(view.reason, "down: n3");
  EXPECT_EQ(view.nodes[2].state, "down");
  EXPECT_FALSE(view.nodes[2].pid);
  EXPECT_EQ(view.nodes[2].s3, "http://127.0.0.1:7003");
  EXPECT_THAT(view.nodes[2].roles, ElementsAre("database", "storage", "access"));
}

TEST(ClusterView, IsDownWhileFollowersStillNameADeadLeader) {
  const auto view = commands::view_of(three(), {well("n1", "n3"), well("n2", "n3"), gone});
  EXPECT_EQ(view.health, verdict::down);
  EXPECT_FALSE(view.partitions[0].leader);
  EXPECT_THAT(view.reason, HasSubstr("no leader: partition 0, 1"));
}

TEST(ClusterView, BelievesTheHighestTerm) {
  auto old = well("n1", "n1");
  auto fresh = well("n2", "n2");
  for (auto& said : *fresh.status->mutable_partitions())
    said.set_term(4);
  EXPECT_EQ(commands::view_of(three(), {old, fresh, well("n3", "n1")}).partitions[0].leader, "n2");
  EXPECT_EQ(commands::view_of(three(), {old, fresh, well("n3", "n1")}).partitions[0].term, 4u);
}

TEST(ClusterView, BelievesTheLeaderBeforeItsFollowersInOneTerm) {
  auto unknowing = well("n2", "");
  EXPECT_EQ(
      commands::view_of(three(), {unknowing, well("n1"), well("n3", "")}).partitions[0].leader,
      "n1");
}

TEST(ClusterView, IsNotOkWhileANodeStarts) {
  auto starting = well("n2");
  starting.status->set_state("starting");
  const auto view = commands::view_of(three(), {well("n1"), starting, well("n3")});
  EXPECT_EQ(view.health, verdict::degraded);
  EXPECT_EQ(view.reason, "not ready: n2 (starting)");
}

TEST(ClusterView, ShowsTheSeededPlacesWhenNobodyAnswers) {
  const auto view = commands::view_of(three(), {gone, gone, gone});
  EXPECT_EQ(view.health, verdict::down);
  ASSERT_EQ(view.partitions.size(), 2u);
  EXPECT_EQ(view.partitions[0].replicas.size(), 3u);
}

TEST(ClusterView, HasTheJsonThatScriptsReadFor) {
  const auto json =
      boost::json::parse(to_json(commands::view_of(three(), {well("n1"), well("n2"), gone})))
          .as_object();
  EXPECT_EQ(json.at("health").as_object().at("verdict"), "degraded");
  EXPECT_EQ(json.at("health").as_object().at("reason"), "down: n3");
  const auto& nodes = json.at("nodes").as_array();
  EXPECT_EQ(nodes[0].as_object().at("name"), "n1");
  EXPECT_EQ(nodes[0].as_object().at("pid"), 100);
  EXPECT_TRUE(nodes[2].as_object().at("pid").is_null());
  EXPECT_EQ(nodes[2].as_object().at("state"), "down");
  const auto& partition = json.at("partitions").as_array()[0].as_object();
  for (const auto* key : {"id", "range", "leader", "term", "replicas"})
    EXPECT_TRUE(partition.contains(key)) << key;
}

TEST(ClusterView, HasATableForPeople) {
  const auto text = to_text(commands::view_of(three(), {well("n1"), well("n2"), gone}));
  EXPECT_THAT(text, HasSubstr("cluster test: degraded (down: n3)"));
  EXPECT_THAT(text, HasSubstr("unavailable"));
}

// ---- troubles ----

TEST(ClusterView, ATroubleMakesItDegradedAndNamesItsNodeThoughAllIsServed) {
  auto answers = std::vector{well("n1"), well("n2"), well("n3")};
  EXPECT_TRUE(commands::view_of(three(), answers).serves);
  answers[1].status->add_troubles("partition 1: its copy is not whole yet");
  const auto view = commands::view_of(three(), answers);
  EXPECT_EQ(view.health, verdict::degraded);
  EXPECT_EQ(view.reason, "n2: partition 1: its copy is not whole yet");
  EXPECT_TRUE(view.serves);
  EXPECT_THAT(to_text(view), HasSubstr("trouble: partition 1: its copy is not whole yet"));
}

TEST(ClusterView, DoesNotServeWhileAPartitionHasNoLeader) {
  auto answers = std::vector{well("n1", ""), well("n2", ""), well("n3", "")};
  answers[1].status->add_troubles("pages are repaired");
  const auto view = commands::view_of(three(), answers);
  EXPECT_FALSE(view.serves);
  EXPECT_EQ(view.health, verdict::down);
  EXPECT_EQ(view.reason, "no leader: partition 0, 1; n2: pages are repaired");
}

TEST(ClusterView, OfManyTroublesTheReasonHasAFewAndTheirNumber) {
  auto answers = std::vector{well("n1"), well("n2"), well("n3")};
  for (auto& answer : answers)
    for (int id = 0; id < 1000; ++id)
      answer.status->add_troubles(fmt::format("partition {} is not whole", id));
  const auto view = commands::view_of(three(), answers);
  EXPECT_EQ(view.health, verdict::degraded);
  EXPECT_THAT(view.reason, AllOf(StartsWith("n1: partition 0 is not whole; n1: partition 1"),
                                 EndsWith("; 2996 more")));
  EXPECT_LT(view.reason.size(), 300u);
  EXPECT_EQ(view.nodes[0].troubles.size(), 1000u) << "all of them are beside their node";
}

TEST(ClusterView, HasTroublesInItsJsonBesideTheirNode) {
  auto answers = std::vector{well("n1"), well("n2"), gone};
  answers[1].status->add_troubles("one");
  answers[1].status->add_troubles("another");
  const auto json = boost::json::parse(to_json(commands::view_of(three(), answers)));
  const auto& nodes = json.at("nodes").as_array();
  EXPECT_EQ(nodes[0].at("troubles"), boost::json::array());
  EXPECT_EQ(nodes[1].at("troubles"), (boost::json::array{"one", "another"}));
  EXPECT_EQ(nodes[2].at("troubles"), boost::json::array());
  EXPECT_EQ(json.at("health").at("verdict"), "degraded");
  EXPECT_EQ(json.at("health").at("reason"), "down: n3; n2: one; n2: another");
}

TEST(ClusterView, ABalancerAndAnAccessNodeServeWithoutADirectEndpoint) {
  auto cluster = three();
  std::vector<commands::node_answer> said;
  for (auto& node : cluster.nodes) {
    node.s3.reset();
    said.push_back(well(node.name));
    said.back().status->clear_s3();
  }
  EXPECT_EQ(commands::view_of(cluster, said).health, verdict::down);
  said[2].status->set_balancer("http://127.0.0.1:7105");
  const auto view = commands::view_of(cluster, said);
  EXPECT_EQ(view.health, verdict::ok);
  EXPECT_THAT(commands::to_text(view), HasSubstr("http://127.0.0.1:7105"));
  EXPECT_THAT(commands::to_json(view), HasSubstr("\"balancer\":\"http://127.0.0.1:7105\""));
}

}  // namespace cluster_view_test
