#include "messages/cluster_map.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/brake_check.hpp"
#include "tests/trials/copy_watch.hpp"
#include "tests/trials/directed/directed_trials.hpp"
#include "tests/trials/directed/scripts.hpp"
#include "tests/trials/directed/steps.hpp"
#include "tests/trials/quiet_checks.hpp"
#include "tests/trials/state_checks.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit::directed {

using namespace std::chrono_literals;

namespace {

/// Two sets of two nodes lie on three nodes, so one node is in both.
node_id node_of_both_sets(const virtual_cluster& cluster) {
  const auto first = cluster.replica_set_nodes(0);
  const auto second = cluster.replica_set_nodes(1);
  const auto found = std::ranges::find_first_of(first, second);
  require(found != first.end(), "find a node of both replica sets");
  return *found;
}

}  // namespace

void commit_before_fence(virtual_cluster& cluster, findings& found) {
  const std::string body(2 * page_bytes + 1, 'x');
  // A sweeper fences in its second sweep. All uploads end at once, at some time within that.
  const auto pause = 6s + static_cast<int>(cluster.seed() / directed_period % 8) * 290ms;
  const auto stored = std::make_shared<std::vector<std::string>>();
  for (const auto* name : {"s1", "s2", "s3"})
    cluster.network().slow(name, 100ms);
  for (auto i = 0; i < 24; ++i) {
    const auto path = fmt::format("/work/{}", i);
    cluster.send_slowly("a1", path, body, 2 * page_bytes, pause, [stored, path](const auto& heard) {
      if (heard.status == 200) stored->push_back(path);
    });
  }
  cluster.time().run_for(25s);
  found.add_all("state", check_rows(served_rows(*cluster.state(cluster.leader_of(1), 1))));
  for (const auto& path : *stored)
    if (cluster.call("a2", "GET", path).body != body)
      found.add("answers", path + " was acknowledged, and a sweeper has freed its pages");
}

void return_with_last_copies(virtual_cluster& cluster, findings& found) {
  const std::string body(page_bytes, 'x');
  const auto holder = cluster.replica_set_nodes(0).front();
  std::vector<node_id> others{"s1", "s2", "s3"};
  std::erase(others, holder);
  for (const auto& name : others)
    cluster.crash(name);
  cluster.time().run_for(1s);
  put(cluster, "a1", "/work/last", body);
  cluster.crash(holder);
  for (const auto& name : others)
    cluster.start(name);
  cluster.time().run_for(3s);
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::REMOVE);
  order.set_node(holder);
  order.set_force(true);
  insist_on(cluster, order);
  cluster.time().run_for(15s);
  require(!maps::set_holders(cluster.layout()).contains(holder), "remove " + holder);
  cluster.fill_disk(holder, 40U << 20U);  // with room it would offer its pages before it frees any
  cluster.start(holder);
  cluster.time().run_for(20s);
  if (cluster.call("a2", "GET", "/work/last").body != body)
    found.add("pages", holder + " has come back with the last copy of a page, and it is lost");
}

void return_with_some_pages(virtual_cluster& cluster, findings& found) {
  const auto write = [&](const std::string& prefix) {
    for (auto i = 0; i < 12; ++i)
      put(cluster, "a1", fmt::format("/work/{}{}", prefix, i), std::string(1000, 'x'));
    cluster.time().run_for(1s);
  };
  const auto absent = node_of_both_sets(cluster);
  write("before");
  cluster.crash(absent);
  write("meanwhile");
  cluster.crash("a1");
  cluster.start(absent);
  cluster.time().run_for(10s);
  found.add_all("pages", check_pages(cluster, 2));
}

void crash_while_draining_a_disk(virtual_cluster& cluster, findings& found) {
  const auto name = node_of_both_sets(cluster);
  const auto disks = cluster.topology().find(name)->disks;
  const auto cut_power = [&] {
    cluster.crash(name);
    require(cluster.start(name), "start " + name + " again");
  };
  copy_watch copies{cluster, {}};
  copies.begin();
  for (auto round = 0; round < 4; ++round) {
    cluster.mounts(name).set_drain(disks[0].path, round % 2 == 0);
    cluster.mounts(name).set_drain(disks[1].path, round % 2 == 1);
    cut_power();
    cluster.time().run_for(20ms);
    cut_power();
    cluster.time().run_for(1ms);  // The node opens its pages, but has not repaired any yet.
    require(cluster.pages(name) != nullptr, "look at the pages of " + name);
    copies.look();
    cluster.time().run_for(2s);
  }
  found.add_all("copies", copies.mistakes());
}

void forget_many_objects(virtual_cluster& cluster, findings& found) {
  found.add_all("brake", check_brake(cluster, "work"));
}

void change_behind_a_backup(virtual_cluster& cluster, findings& found) {
  const auto has_history = cluster.seed() / directed_period % 2 == 1;
  backup_workload backups{cluster, {"work"}};
  // A history keeps the deleted object's pages too, and would hide a collector's mistake.
  if (has_history) backups.keep_history();
  put(cluster, "a1", "/work/z", "old");
  backups.work(60s);
  put(cluster, "a1", "/work/z", "new");
  split_bucket(cluster);
  backups.finish();
  found.add_all("backup", backups.mistakes());
}

}  // namespace dunlin::testkit::directed
