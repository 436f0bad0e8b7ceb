// Nodes that leave, come and are lost, and partitions that split and merge, while clients write and
// read (Q3, Q11, Q27, F1, F19). A failure prints its seed; DUNLIN_SEED=N replays it alone.
#include "apps/assembly/nodes_status.hpp"
#include "apps/testkit/virtual_cluster.hpp"
#include "messages/cluster_map.hpp"
#include "messages/releases.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/trials/quiet_checks.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <set>

using namespace dunlin;
using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::IsEmpty;
using testkit::seeds;
using testkit::virtual_cluster;
using order = v1::LayoutOrder;

namespace {

constexpr int bucket_count = 8;

/// Clients come through a1 and a2, which hold nothing.
std::string topology_of(int holders, const std::string& lost_after) {
  auto text = fmt::format(
      "[cluster]\nname = \"virtual\"\nfolder = \"/virtual\"\nlost_after = \"{}\"\n"
      "[metadata]\npartitions = 2\n[objects]\nreplica_sets = 8\n",
      lost_after);
  for (int i = 1; i <= holders + 2; ++i) {
    const auto holds = i <= holders;
    text += fmt::format(
        "[[node]]\nname = \"{0}\"\nroles = [{1}]\ncontrol = \"127.0.0.1:{2}1\"\n"
        "bulk = \"127.0.0.1:{2}2\"\nadmin = \"127.0.0.1:{2}3\"\n",
        holds ? fmt::format("n{}", i) : fmt::format("a{}", i - holders),
        holds ? R"("database", "storage")" : R"("access")", 710 + i);
    if (!holds) text += fmt::format("s3 = \"127.0.0.1:{}0\"\n", 710 + i);
  }
  return text;
}

/// A client a bucket: it writes one of its keys through one node and reads it through the other.
class busy_cluster {
public:
  busy_cluster(std::uint64_t seed, int holders, const std::string& lost_after = "15m")
      : cluster{seed, topology_of(holders, lost_after)}, random{seed} {
    if (std::getenv("DUNLIN_EVENTS") != nullptr)
      cluster.on_event([](const std::string& line) { std::cout << line << "\n"; });
    cluster.start_all();
    EXPECT_TRUE(cluster.wait_until_ready(30s));
    for (int bucket = 0; bucket < bucket_count; ++bucket)
      EXPECT_EQ(cluster.call("a1", "PUT", fmt::format("/work{}", bucket)).status, 200);
    for (int bucket = 0; bucket < bucket_count; ++bucket)
      write(bucket);
    cluster.time().run_for(3s);
  }

  /// Asks again while it is refused for now.
  v1::LayoutReport give(order::Action action, const node_id& node = {}, partition_id id = 0) {
    order what;
    what.set_action(action);
    what.set_node(node);
    what.set_partition(id);
    auto report = cluster.order("a1", what);
    for (int again = 0; report.for_now() && again < 60; ++again) {
      cluster.time().run_for(1s);
      report = cluster.order("a1", what);
    }
    return report;
  }

  v1::LayoutReport settle() {
    const auto is_leaving = [](const v1::MemberReport& one) { return one.state() == "leaving"; };
    v1::LayoutReport report;
    for (int second = 0; second < 60; ++second) {
      cluster.time().run_for(1s);
      report = give(order::SHOW);
      if (report.refusal().empty() && report.sets_to_move() + report.partitions_to_move() == 0 &&
          report.handover().empty() && std::ranges::none_of(report.members(), is_leaving))
        return report;
    }
    ADD_FAILURE() << "it still moves: " << report.DebugString();
    return report;
  }

  void carry_out(order::Action action, const node_id& node = {}, partition_id id = 0) {
    EXPECT_EQ(give(action, node, id).refusal(), "");
    settle();
  }

  v1::MemberReport member(const node_id& name) {
    const auto report = give(order::SHOW);
    const auto found = std::ranges::find(report.members(), name, &v1::MemberReport::name);
    return found == report.members().end() ? v1::MemberReport{} : *found;
  }

  std::set<partition_id> partitions() {
    std::set<partition_id> all;
    for (const auto& name : cluster.nodes()) {
      const auto said = cluster.status(name);
      for (const auto& replica : said.replicas())
        all.insert(replica.partition());
    }
    return all;
  }

  /// Ends the clients; every key has a value that it may have, and is listed.
  void expect_all_kept() {
    stopped_ = true;
    cluster.time().run_until([&] { return cluster.open_requests() == 0; }, 120s);
    for (const auto& [path, may] : values_) {
      if (may.contains("")) continue;
      check(path, cluster.call("a2", "GET", path), true);
      const auto slash = path.rfind('/');
      EXPECT_THAT(cluster.call("a1", "GET", path.substr(0, slash), "list-type=2").body,
                  HasSubstr("<Key>" + path.substr(slash + 1) + "</Key>"));
    }
    EXPECT_GT(written_, 50);
    EXPECT_THAT(wrong_, IsEmpty());
    EXPECT_THAT(cluster.violations(), IsEmpty());
    EXPECT_THAT(cluster.own_ends(), IsEmpty());
    EXPECT_THAT(cluster.error_lines(), IsEmpty());
  }

  virtual_cluster cluster;
  std::mt19937_64 random;
  std::vector<std::string> failed;

private:
  void write(int bucket) {
    if (stopped_) return;
    const auto path = fmt::format("/work{}/k{}", bucket, random() % 12);
    // Some stand in their rows, some in pages.
    const auto value = fmt::format("{}.", ++written_) + std::string(random() % 2 * 17'000, 'x');
    values_.try_emplace(path, std::set<std::string>{""}).first->second.insert(value);
    cluster.send("a1", "PUT", path, "", value, [=, this](const virtual_cluster::answer& said) {
      if (said.status == 200)
        values_[path] = {value};
      else
        failed.push_back(fmt::format("PUT {}: {} {}", path, said.status, said.body));
      cluster.send("a2", "GET", path, "", "", [=, this](const virtual_cluster::answer& read) {
        check(path, read, false);
        cluster.time().events().after(300ms, [=, this] { write(bucket); });
      });
    });
  }

  void check(const std::string& path, const virtual_cluster::answer& read, bool must_answer) {
    const auto answered = read.status == 200 || read.status == 404;
    const auto text = fmt::format("GET {}: {} {}", path, read.status, read.body.substr(0, 200));
    if (answered ? !values_[path].contains(read.status == 200 ? read.body : "") : must_answer)
      wrong_.push_back(text);
    if (!answered) failed.push_back(text);
  }

  std::map<std::string, std::set<std::string>> values_;  // that a key may have; "": none
  std::vector<std::string> wrong_;
  int written_ = 0;
  bool stopped_ = false;
};

}  // namespace

TEST(Moves, F19ADrainedNodeHoldsNothingAndMayGo) {
  for (const auto seed : seeds(3)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 4};
    ASSERT_GT(it.member("n1").bytes(), 0U);
    it.carry_out(order::DRAIN, "n1");
    EXPECT_EQ(it.member("n1").state(), "drained");
    it.cluster.time().run_for(10s);
    EXPECT_EQ(it.cluster.status("n1").replicas_size(), 0);
    EXPECT_THAT(it.failed, IsEmpty());
    // One more may fail only if all copies have come.
    it.cluster.crash("n1");
    it.cluster.crash("n2");
    it.cluster.time().run_for(10s);
    it.expect_all_kept();
  }
}

TEST(Moves, Q27EveryFounderIsReplacedAndNoRequestFails) {
  for (const auto seed : seeds(2)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 6};
    for (const auto* name : {"n4", "n5", "n6"})
      it.carry_out(order::DRAIN, name);
    for (const auto* name : {"n4", "n5", "n6"})
      it.carry_out(order::RESUME, name);
    for (const auto* name : {"n1", "n2", "n3"}) {
      it.carry_out(order::REMOVE, name);
      EXPECT_EQ(it.member(name).state(), "removed");
      it.cluster.crash(name);
    }
    EXPECT_THAT(it.failed, IsEmpty());
    it.expect_all_kept();
  }
}

TEST(Moves, F1ALostNodeIsReplacedByItself) {
  for (const auto seed : seeds(3)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 4, "20s"};
    it.cluster.crash("n2");
    it.cluster.time().run_for(10s);
    EXPECT_FALSE(it.member("n2").lost());
    it.cluster.time().run_for(30s);
    it.settle();
    EXPECT_TRUE(it.member("n2").lost());
    EXPECT_EQ(it.member("n2").sets() + it.member("n2").partitions(), 0U);
    it.cluster.crash("n3");
    it.cluster.time().run_for(10s);
    it.expect_all_kept();
  }
}

// The index of pages is written lazily: after a power failure it lists some that were freed.
TEST(Moves, ANodeThatReturnsCountsNoPageThatItHasFreed) {
  for (const auto seed : seeds(8)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 4};
    it.cluster.time().run_for(10s);
    it.expect_all_kept();
    it.cluster.crash("n1");  // its start writes the index
    ASSERT_TRUE(it.cluster.start("n1"));
    it.cluster.time().run_for(5s);
    it.give(order::DRAIN, "n1");
    const auto is_empty = [&] { return it.cluster.status("n1").storage().pages() == 0; };
    for (auto look = 0; look < 600 && !is_empty(); ++look)
      it.cluster.time().run_for(100ms);
    it.cluster.crash("n1");
    it.give(order::RESUME, "n1");
    it.cluster.time().run_for(2s);
    ASSERT_TRUE(it.cluster.start("n1"));
    it.settle();
    it.cluster.time().run_for(10s);
    EXPECT_THAT(testkit::check_pages(it.cluster, 3), IsEmpty());
  }
}

TEST(Moves, ANodeHearsOfANewcomerFromAnyPeer) {
  busy_cluster it{1, 3};
  for (const auto* holder : {"n1", "n2", "n3"})
    it.cluster.network().cut_both("a2", holder);
  order grow;
  grow.set_action(order::APPLY);
  for (const auto& one : it.cluster.nodes_with(
           "[[node]]\nname = \"m1\"\nroles = [\"storage\"]\ncontrol = \"127.0.0.1:6101\"\n"
           "bulk = \"127.0.0.1:6102\"\nadmin = \"127.0.0.1:6103\"\n"))
    *grow.add_members() = assembly::to_member(one);
  it.cluster.time().run_for(10s);
  ASSERT_EQ(it.cluster.order("a1", grow).refusal(), "");
  it.cluster.time().run_for(15s);
  EXPECT_EQ(it.cluster.nodes_known_to("a2").back().name, "m1");
  it.cluster.network().heal_all();
  it.cluster.time().run_for(10s);
  it.expect_all_kept();
}

TEST(Moves, ANodeOfAnOlderReleaseIsGivenNoPartitionUntilItIsUpgraded) {
  busy_cluster it{1, 4};
  const auto restart_as = [&](std::uint32_t release) {
    it.cluster.set_release("n4", release);
    it.cluster.crash("n4");
    it.cluster.start("n4");
    it.cluster.time().run_for(5s);
  };
  it.carry_out(order::DRAIN, "n4");
  it.cluster.time().run_for(10s);
  restart_as(release_of_moves);
  it.give(order::RESUME, "n4");
  it.cluster.time().run_for(15s);
  EXPECT_THAT(it.give(order::SHOW).troubles(), testing::Contains(HasSubstr("older release")));
  restart_as(newest_release);
  it.settle();
  EXPECT_GT(it.member("n4").partitions(), 0U);
  it.expect_all_kept();
}

TEST(Moves, ANodeThatNobodyCanRelieveIsNotDrained) {
  busy_cluster it{1, 3};
  EXPECT_THAT(it.give(order::DRAIN, "n1").refusal(), HasSubstr("add a node first"));
  EXPECT_THAT(it.give(order::DRAIN, "n9").refusal(), HasSubstr("no node 'n9'"));
  EXPECT_EQ(it.give(order::SHOW).epoch(), 1U);  // as it was founded
}

TEST(Moves, Q3Q11PartitionsSplitAndMergeAndNoRequestFails) {
  for (const auto seed : seeds(3)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 4};
    it.carry_out(order::SPLIT, {}, 1);
    it.carry_out(order::SPLIT, {}, 2);
    EXPECT_EQ(it.partitions(), (std::set<partition_id>{0, 1, 2, 3, 4}));
    EXPECT_THAT(it.give(order::MERGE, {}, 1).refusal(), HasSubstr("founded"));
    it.carry_out(order::MERGE, {}, 3);
    it.cluster.time().run_for(10s);
    EXPECT_EQ(it.partitions().size(), 4U);
    EXPECT_THAT(it.failed, IsEmpty());
    it.expect_all_kept();
  }
}

TEST(Moves, OrdersAtRandomAmongCrashesLoseNothing) {
  constexpr std::array actions{order::DRAIN, order::RESUME, order::SPLIT, order::MERGE,
                               order::ABORT, order::DRAIN,  order::RESUME};
  for (const auto seed : seeds(6)) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    busy_cluster it{seed, 5};
    const auto any_holder = [&] { return fmt::format("n{}", 1 + it.random() % 5); };
    const auto a_while = [&] {
      it.cluster.time().run_for(std::chrono::milliseconds(it.random() % 2500));
    };
    for (int round = 0; round < 10; ++round) {
      const auto node = any_holder();
      const auto id = static_cast<partition_id>(2 + it.random() % 3);
      it.give(actions.at(it.random() % actions.size()), node, id);
      a_while();
      const auto victim = any_holder();
      it.cluster.crash(victim);
      a_while();
      ASSERT_TRUE(it.cluster.start(victim));
      a_while();
    }
    it.settle();
    it.expect_all_kept();
  }
}

// ---- buckets in pieces ----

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

TEST(Moves, F5ANodeThatRunsOutOfRoomGivesSetsAwayAndServesOn) {
  auto text = topology_of(4, "15m");
  text.insert(text.find("replica_sets"), "free_min = 0.2\n");
  text.insert(text.find("control"),
              "disks = [{ folder = \"/virtual/n1\", bytes_max = \"4MiB\" }]\n");
  virtual_cluster cluster{1, text};
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  ASSERT_EQ(cluster.call("a1", "PUT", "/work").status, 200);
  for (int i = 0; i < 60; ++i) {
    ASSERT_EQ(
        cluster.call("a1", "PUT", fmt::format("/work/{}", i), "", std::string(100'000, 'x')).status,
        200);
    cluster.time().run_for(2s);
  }
  cluster.time().run_for(40s);
  EXPECT_LT(cluster.status("n1").storage().bytes(), (4U << 20U) * 8 / 10);
  EXPECT_THAT(testkit::check_pages(cluster, 3), IsEmpty());
}

TEST(Moves, Q3BusyPartitionsGetLeadersOfTheirOwn) {
  auto text = topology_of(3, "15m");
  text.insert(text.find("partitions"), "split_rate = 16\n");
  virtual_cluster cluster{1, text};
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  while (cluster.leader_of(1) != cluster.leader_of(2)) {
    const auto other = cluster.leader_of(2);
    cluster.crash(other);
    cluster.time().run_for(5s);
    cluster.start(other);
    cluster.time().run_for(5s);
  }
  v1::Command idle;
  idle.mutable_forget_garbage();
  for (auto turn = 0; turn < 1500; ++turn) {
    for (const partition_id id : {1, 2})
      cluster.execute("a1", id, idle, [](const auto& reply) { EXPECT_TRUE(reply); });
    cluster.time().run_for(100ms);
  }
  EXPECT_NE(cluster.leader_of(1), cluster.leader_of(2));
  EXPECT_GE(cluster.layout().partitions(0).load(), 4);
}
