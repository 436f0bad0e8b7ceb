#include "messages/cluster_map.hpp"
#include "messages/files/shards.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/trials/directed/steps.hpp"
#include "tests/trials/events/event_ledger.hpp"
#include "tests/trials/lease_scenes/lease_scripts.hpp"
#include "tests/trials/watches/virtual_cache.hpp"

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace dunlin::testkit::lease_scripts {

using namespace std::chrono_literals;
using directed::require;

namespace {

/// Returns the voters of the item's partition, with the leader first.
std::vector<node_id> voters_of(virtual_cluster& cluster) {
  const auto leader = cluster.leader_of(1);
  auto voters = cluster.partition_nodes(1);
  require(std::erase(voters, leader) == 1, "find a leader");
  voters.insert(voters.begin(), leader);
  return voters;
}

bool has_other_leader(const virtual_cluster& cluster, const node_id& former) {
  for (const auto& name : cluster.nodes())
    if (name != former && cluster.leads(name, 1)) return true;
  return false;
}

void change_under_next_leader(lease_stage& stage, const node_id& former) {
  stage.read_until([&] { return has_other_leader(stage.cluster, former); }, "elect another leader");
  stage.change();
}

/// Returns the voters. The last one has not heard of the leader for long, and asks for votes.
std::vector<node_id> lend_without_last_voter(lease_stage& stage) {
  auto voters = voters_of(stage.cluster);
  stage.slow_clocks({stage.holder});
  stage.cluster.network().cut_both(voters.front(), voters.back());
  stage.lend();
  return voters;
}

/// Gives the order that moves the item to partition 2.
void order_split(lease_stage& stage) {
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::SPLIT);
  order.set_bucket("work");
  order.set_key(stage.setting.kind == quiet_kind::object ? "m" : files::shard_key(1));
  directed::insist_on(stage.cluster, order);
}

constexpr auto grant_delay_max = 150ms;

/// The holder reads the item, and the reply with its lease is overtaken by later frames.
void delay_grant(lease_stage& stage) {
  auto& cluster = stage.cluster;
  const auto& lent = reached_at<"lease.lent">::place;
  const auto usual = cluster.network().faults();
  auto disorder = usual;
  disorder.overtaken_per_million = 1'000'000;
  disorder.overtake_max = grant_delay_max;
  stage.wait_until_quiet();
  // The query waits in the cut, so that it is not sent in disorder itself.
  cluster.network().cut(stage.holder, voters_of(cluster).front());
  stage.items.read(stage.item, stage.holder);
  cluster.time().run_for(10ms);
  const auto before = lent.times();
  cluster.network().set_faults(disorder);
  cluster.network().heal_all();
  cluster.time().driver().run_until([&] { return lent.times() > before; }, 400ms, 100us);
  cluster.network().set_faults(usual);
}

void await_grant(lease_stage& stage) {
  const auto end = stage.cluster.time().now() + grant_delay_max + 50ms;
  stage.read_until([&] { return stage.cluster.time().now() > end; }, "wait for the grant");
}

/// Every node is read only when the change has ended.
void change_without_reads(lease_stage& stage) {
  stage.items.change(stage.item, stage.writer);
  require(stage.cluster.time().driver().run_until(
              [&] { return !stage.items.is_changing(stage.item); }, 30s, 1ms),
          "change its item");
}

// Nobody can tell them of the change when they go on.
void change_while_frozen(lease_stage& stage, const std::set<node_id>& nodes) {
  stage.lend();
  for (const auto& name : nodes)
    stage.cluster.freeze(name);
  stage.cut_off(nodes);
  stage.cluster.time().run_for(3s);
  change_without_reads(stage);
  for (const auto& name : nodes)
    stage.cluster.resume(name);
  stage.items.read(stage.item, stage.holder);
  stage.cluster.time().run_for(300ms);
}

}  // namespace

void cut_off_holder(lease_stage& stage) {
  stage.slow_clocks({stage.holder});
  stage.lend();
  stage.cut_off({stage.holder});
  stage.change();
}

// The reads that have waited for the holder race with the recall and with its timers.
void pause_holder(lease_stage& stage) {
  stage.slow_clocks({stage.holder});
  stage.lend();
  stage.cluster.pause(stage.holder);
  stage.items.change(stage.item, stage.writer);
  require(stage.cluster.time().run_until([&] { return !stage.items.is_changing(stage.item); }, 30s),
          "change its item");
  stage.cluster.time().run_for(5ms);
  stage.cluster.resume(stage.holder);
}

void cut_off_leader_with_holder(lease_stage& stage) {
  const auto leader = voters_of(stage.cluster).front();
  stage.slow_clocks({leader, stage.holder});
  stage.lend();
  stage.cut_off({leader, stage.holder});
  change_under_next_leader(stage, leader);
}

void restart_leader(lease_stage& stage) {
  const auto voters = lend_without_last_voter(stage);
  stage.cluster.crash(voters.front());
  stage.cluster.network().heal_all();
  stage.cut_off({stage.holder});
  require(stage.cluster.start(voters.front()), "restart the leader");
  stage.change();
}

// The holder can renew its lease for as long as the leader believes that it leads.
void depose_leader(lease_stage& stage) {
  auto& cluster = stage.cluster;
  const auto voters = lend_without_last_voter(stage);
  cluster.network().cut_both(voters[0], voters[1]);
  stage.read_until([&] { return !cluster.leads(voters[0], 1); }, "make the leader step down");
  cluster.network().heal_all();
  stage.cut_off({stage.holder});
  stage.change();
}

void hand_over(lease_stage& stage) {
  const auto leader = voters_of(stage.cluster).front();
  stage.slow_clocks({stage.holder});
  stage.lend();
  stage.cut_off({stage.holder});
  stage.cluster.running(leader).begin_drain();
  change_under_next_leader(stage, leader);
}

void change_voters(lease_stage& stage) {
  auto& cluster = stage.cluster;
  const auto voters = voters_of(cluster);
  const auto& leaving = voters.at(stage.setting.seed % 4 == 3 ? 1 : 0);
  stage.slow_clocks({stage.holder});
  stage.lend();
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::DRAIN);
  order.set_node(leaving);
  directed::insist_on(cluster, order);
  stage.flap_until(
      [&] {
        return has_other_leader(cluster, voters.front()) ||
               !maps::has(cluster.partition_nodes(1), leaving);
      },
      "replace a voter");
  stage.change();
}

void split(lease_stage& stage) {
  stage.slow_clocks({stage.holder});
  stage.lend();
  order_split(stage);
  stage.flap_until([&] { return stage.cluster.bucket_partitions().size() == 2; },
                   "split its bucket");
  stage.change();
}

void merge(lease_stage& stage) {
  auto& cluster = stage.cluster;
  const auto has_partitions = [&](std::size_t count) {
    return cluster.bucket_partitions().size() == count;
  };
  order_split(stage);
  require(cluster.time().run_until(
              [&] { return has_partitions(2) && !cluster.layout().has_handover(); }, 60s),
          "split its bucket");
  stage.slow_clocks({stage.holder});
  stage.lend();
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::MERGE);
  order.set_partition(2);
  directed::insist_on(cluster, order);
  stage.flap_until([&] { return has_partitions(1); }, "merge its bucket");
  stage.change();
}

void learn_elsewhere(lease_stage& stage) {
  auto& cluster = stage.cluster;
  require(put_notifications(cluster, "work", notification_rule("hook")).status == 200,
          "add an event rule");
  write_ledger unused;
  virtual_cache watcher(cluster, unused, {{"work", "", 2s}, {stage.writer}});
  stage.slow_clocks({stage.holder});
  stage.lend();
  stage.cut_off({stage.holder});

  // Answers may come after the script has ended.
  const auto sources = std::make_shared<std::set<std::string>>();
  cluster.targets().consumer = [sources](const auto&, const auto&) {
    sources->insert("event");
    return true;
  };
  const auto ask = [&] {
    cluster.send(stage.writer, "GET", "/work", "list-type=2", "", [sources](const auto& said) {
      if (said.body.find("<Key>z</Key>") != std::string::npos) sources->insert("listing");
    });
    // The condition fails with 404 while the key is absent.
    cluster.send(stage.writer, "PUT", stage.object_path, "", "",
                 [sources](const auto& said) {
                   if (said.status == 412) sources->insert("refusal");
                 },
                 {{"If-Match", '"' + std::string(32, '0') + '"'}});
  };
  stage.items.change(stage.item, stage.writer);
  for (auto step = 0; sources->size() < 4; ++step) {
    require(step < 1000, "learn of a change in four ways");
    if (step % 8 == 1 && step < 400) ask();
    const auto known = sources->size();
    cluster.time().run_for(5ms);
    if (!watcher.changed().empty()) sources->insert("watch");
    if (sources->size() > known) stage.items.learn_of_change(stage.item);
  }
}

// In the first round the holder has no session with the leader yet.
void overtake_grant(lease_stage& stage) {
  for (auto round = 0; round < 3; ++round) {
    delay_grant(stage);
    stage.change();
    await_grant(stage);
  }
  stage.lend();
}

void freeze_holder(lease_stage& stage) { change_while_frozen(stage, {stage.holder}); }

void freeze_leader_with_holder(lease_stage& stage) {
  change_while_frozen(stage, {voters_of(stage.cluster).front(), stage.holder});
}

void delay_confirmation(lease_stage& stage) {
  auto& cluster = stage.cluster;
  stage.lend();
  cluster.time().run_for(50ms);
  cluster.network().cut(voters_of(cluster).front(), stage.holder);
  stage.items.read(stage.item, stage.holder);
  cluster.time().run_for(5ms);
  change_without_reads(stage);
  cluster.time().run_for(5ms);
  cluster.network().heal_all();
}

// The confirmation of another item brings the recall. A cache update would also keep the item out.
void overtake_grant_by_confirmation(lease_stage& stage) {
  auto& cluster = stage.cluster;
  const auto other = stage.items.add_object("/work/other");
  stage.wait_until_quiet();
  cluster.lose_cache_updates("q1", 0.999999);
  for (auto round = 0; round < 3; ++round) {
    stage.items.read(other, stage.holder);
    delay_grant(stage);
    change_without_reads(stage);
    stage.items.read(other, stage.holder);
    // The read that waits behind the grant fetches the item again, which leaves one round trip.
    const auto& overtaken = reached_at<"lease.grant_overtaken">::place;
    const auto before = overtaken.times();
    cluster.time().driver().run_until([&] { return overtaken.times() > before; }, grant_delay_max,
                                      50us);
    stage.items.read(stage.item, stage.holder);
    await_grant(stage);
    stage.change();
  }
  cluster.lose_cache_updates("q1", 0);
  stage.lend();
}

}  // namespace dunlin::testkit::lease_scripts
