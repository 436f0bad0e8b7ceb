#include "messages/cluster_map.hpp"
#include "runtime/http/text.hpp"
#include "tests/trials/directed/scripts.hpp"
#include "tests/trials/directed/steps.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit::directed {

using namespace std::chrono_literals;

namespace {

std::vector<node_id> followers_of(virtual_cluster& cluster, partition_id partition) {
  auto nodes = cluster.partition_nodes(partition);
  std::erase(nodes, cluster.leader_of(partition));
  require(nodes.size() == 2, "find a leader and two followers");
  return nodes;
}

}  // namespace

void retry_after_split(virtual_cluster& cluster, findings& found) {
  put(cluster, "a1", "/work/z", "first");
  const auto giver = cluster.leader_of(1);
  cluster.network().cut(giver, "a1");
  cluster.send("a1", "PUT", "/work/z", "", "second", [](const auto&) {});
  cluster.time().run_for(500ms);
  const auto has_run = cluster.call("a2", "GET", "/work/z").body == "second";
  cluster.pause("a1");
  split_bucket(cluster);
  put(cluster, "a2", "/work/z", "third");
  cluster.resume("a1");
  cluster.time().run_for(3s);
  cluster.network().heal_all();
  cluster.time().run_for(10s);
  if (has_run && cluster.call("a2", "GET", "/work/z").body != "third")
    found.add("linearizable", "a write that had been read and replaced has run again");
}

void write_while_closing(virtual_cluster& cluster, findings& found) {
  split_bucket(cluster);
  const auto cut = spot::of_item(maps::find_partition(cluster.layout(), 2)->from());
  const auto step = [&](partition_id at, v1::PieceCommand::Step what,
                        const v1::BucketRules& rules) {
    v1::Command command;
    auto& piece = *command.mutable_piece();
    piece.set_bucket_id(std::string{cut.bucket_id()});
    piece.set_key(at == 2 ? "m" : "");
    piece.set_step(what);
    *piece.mutable_rules() = rules;
    return execute(cluster, at, command);
  };
  const auto closing = step(1, v1::PieceCommand::CLOSE, {}).rules();
  step(2, v1::PieceCommand::TAKE, closing);
  put(cluster, "a2", "/work/z", "z");
  if (step(1, v1::PieceCommand::SEAL, closing).status() == v1::CommandReply::OK)
    found.add("pieces", "a bucket is deleted although a write to it was acknowledged");
}

void enable_versions_after_split(virtual_cluster& cluster, findings& found) {
  split_bucket(cluster);
  const auto enabled = cluster.call(
      "a1", "PUT", "/work",
      "versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  require(enabled.status == 200, "enable versioning");
  const auto names_version = [](const http::header& one) {
    return http::same_name(one.name, "x-amz-version-id") && one.value != "null";
  };
  if (std::ranges::none_of(cluster.call("a2", "PUT", "/work/z").headers, names_version))
    found.add("pieces", "a bucket has versioning, and its last shard has made no version");
}

void elect_with_an_empty_disk(virtual_cluster& cluster, findings& found) {
  const auto leader = cluster.leader_of(1);
  auto followers = followers_of(cluster, 1);
  // The root partition keeps its majority, because the emptied node must ask it for the map.
  if (std::ranges::count(cluster.partition_nodes(0), followers[0]) == 0)
    std::swap(followers[0], followers[1]);
  cluster.crash(followers[0]);
  cluster.time().run_for(3s);
  put(cluster, "a1", "/work/z", "z");
  cluster.crash(leader);
  cluster.replace_disk(followers[1]);
  for (const auto& name : followers)
    cluster.start(name);
  cluster.time().run_for(10s);
  // Raft's invariants would say more than whatever a leader without the entry causes next.
  if (!cluster.violations().empty()) return;
  cluster.start(leader);
  require(cluster.wait_until_ready(30s), "elect a leader again");
  if (cluster.call("a2", "GET", "/work/z").body != "z")
    found.add("answers", "an acknowledged object is gone after the loss of one disk");
}

void replace_a_slow_voter(virtual_cluster& cluster, findings& /*found*/) {
  const auto followers = followers_of(cluster, 1);
  for (const auto& name : followers)
    cluster.network().slow(name, 60ms);
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::DRAIN);
  order.set_node(followers[0]);
  insist_on(cluster, order);
  const auto has_left = [&] {
    return std::ranges::count(cluster.partition_nodes(1), followers[0]) == 0;
  };
  for (auto i = 0; i < 600 && !has_left(); ++i) {
    cluster.send("a1", "PUT", fmt::format("/work/{}", i), "", "", [](const auto&) {});
    cluster.time().run_for(50ms);
  }
  require(has_left(), "replace a voter");
}

}  // namespace dunlin::testkit::directed
