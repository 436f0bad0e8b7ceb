/// A virtual cluster whose clients write and read while a test gives it orders.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <random>
#include <set>

namespace dunlin::testkit {

using namespace std::chrono_literals;

/// Clients come through a1 and a2, which hold nothing.
inline std::string topology_of(int holders, const std::string& lost_after) {
  auto text = fmt::format(
      "[cluster]\nname = \"virtual\"\nfolder = \"/virtual\"\nlost_after = \"{0}\"\n"
      "[metadata]\npartitions = 2\nreplicas = {1}\n[objects]\nreplica_sets = 8\nreplicas = {1}\n",
      lost_after, holders == 1 ? 1 : 3);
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
  using order = v1::LayoutOrder;
  static constexpr int bucket_count = 8;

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

  /// An open request would be answered while the cluster goes, when its client is gone already.
  ~busy_cluster() {
    stopped_ = true;
    cluster.time().run_until([&] { return cluster.open_requests() == 0; }, 120s);
    cluster.time().run_for(1s);
  }
  busy_cluster(const busy_cluster&) = delete;
  busy_cluster& operator=(const busy_cluster&) = delete;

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
                  testing::HasSubstr("<Key>" + path.substr(slash + 1) + "</Key>"));
    }
    EXPECT_GT(written_, 50);
    EXPECT_THAT(wrong_, testing::IsEmpty());
    EXPECT_THAT(cluster.violations(), testing::IsEmpty());
    EXPECT_THAT(cluster.own_ends(), testing::IsEmpty());
    EXPECT_THAT(cluster.error_lines(), testing::IsEmpty());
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

}  // namespace dunlin::testkit
