#include "tests/trials/directed_trials.hpp"

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/cluster_map.hpp"
#include "tests/trials/state_checks.hpp"

#include <fmt/format.h>

#include <array>

namespace dunlin::testkit {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t directed_page_bytes = 64U << 10U;

/// Each node has one role, so that a cut or a delay strikes one kind of message.
knobs directed_knobs() {
  knobs shape;
  shape.topology = fmt::format(
      "[cluster]\nname = \"directed\"\nfolder = \"/virtual\"\n[metadata]\npartitions = 1\n"
      "[objects]\nreplica_sets = 2\nreplicas = 2\nwrite_quorum = 1\npage_bytes = {}\n"
      "[cache.object]\nmode = \"bounded\"\nstaleness_max = \"2s\"\n",
      directed_page_bytes);
  auto port = 7000;
  for (const auto& [role, count] :
       {std::pair{"database", 4}, {"storage", 3}, {"access", 2}, {"queue", 1}})
    for (auto number = 1; number <= count; ++number) {
      shape.topology += fmt::format(
          "[[node]]\nname = \"{0}{1}\"\nrack = \"r{1}\"\nroles = [\"{2}\"]\n", *role, number, role);
      for (const std::string key : {"control", "bulk", "admin", "s3"})
        if (key != "s3" || *role == 'a')
          shape.topology += fmt::format("{} = \"127.0.0.1:{}\"\n", key, ++port);
    }
  shape.tuning.garbage_grace = shape.tuning.sweep_interval = shape.tuning.orphan_age = 1s;
  shape.tuning.survey_interval = 1s;
  return shape;
}

/// A script that cannot reach its moment has failed too.
void require(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error{"a directed trial could not " + what};
}

void put(virtual_cluster& cluster, const node_id& through, const std::string& path,
         const std::string& body = {}) {
  require(cluster.call(through, "PUT", path, "", body).status == 200, "write " + path);
}

void insist_on(virtual_cluster& cluster, const v1::LayoutOrder& order) {
  auto report = cluster.order("a2", order);
  for (auto tries = 0; report.for_now() && tries < 20; ++tries) {
    cluster.time().run_for(500ms);
    report = cluster.order("a2", order);
  }
  require(report.refusal().empty(), "give its order: " + report.refusal());
}

/// Afterwards partition 2 has the keys from "m" on.
void split_bucket(virtual_cluster& cluster) {
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::SPLIT);
  order.set_bucket("work");
  order.set_key("m");
  insist_on(cluster, order);
  const auto is_split = [&] {
    const auto map = cluster.layout();
    return map.partitions_size() == 2 && !map.has_handover();
  };
  for (auto looks = 0; looks < 300 && !is_split(); ++looks)
    cluster.time().run_for(100ms);
  require(is_split(), "split its bucket");
}

/// Slow uploads are committed between a sweeper's look-up and its fence.
void commit_before_fence(virtual_cluster& cluster, findings& found) {
  const std::string body(2 * directed_page_bytes + 1, 'x');
  // A sweeper fences in its second sweep. All uploads end at once, at some time within that.
  const auto pause = 6s + static_cast<int>(cluster.seed() / directed_period % 8) * 290ms;
  const auto stored = std::make_shared<std::vector<std::string>>();
  for (const auto* name : {"s1", "s2", "s3"})
    cluster.network().slow(name, 100ms);
  for (auto i = 0; i < 24; ++i) {
    const auto path = fmt::format("/work/{}", i);
    cluster.send_slowly("a1", path, body, 2 * directed_page_bytes, pause,
                        [stored, path](const auto& heard) {
                          if (heard.status == 200) stored->push_back(path);
                        });
  }
  cluster.time().run_for(25s);
  found.add_all("state", check_rows(served_rows(*cluster.state(cluster.leader_of(1), 1))));
  for (const auto& path : *stored)
    if (cluster.call("a2", "GET", path).body != body)
      found.add("answers", path + " was acknowledged, and a sweeper has freed its pages");
}

/// A node that was given up comes back with the only copies of some pages.
void return_with_last_copies(virtual_cluster& cluster, findings& found) {
  const std::string body(directed_page_bytes, 'x');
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

/// After a split the former partition goes on vouching for caches, while the new one is not heard.
void change_unheard_after_split(virtual_cluster& cluster, findings& found) {
  put(cluster, "a1", "/work/z", "old");
  cluster.time().run_for(1s);
  require(cluster.call("a2", "GET", "/work/z").body == "old", "fill a cache");
  split_bucket(cluster);
  cluster.network().cut_both(cluster.leader_of(2), "q1");
  put(cluster, "a1", "/work/z", "new");
  cluster.time().run_for(5s);
  if (cluster.call("a2", "GET", "/work/z").body == "old")
    found.add("staleness", "a2 serves an object that was replaced 5 s ago; the bound is 2 s");
}

/// The answer to a write is lost, and its key moves to another partition before the retry.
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

/// A write comes between the two phases that delete a bucket in two partitions.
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
    std::optional<result<v1::CommandReply>> said;
    cluster.execute("a1", at, command, [&](const auto& reply) { said = reply; });
    require(cluster.time().run_until([&] { return said.has_value(); }, 30s) && *said,
            "close its bucket");
    return **said;
  };
  const auto closing = step(1, v1::PieceCommand::CLOSE, {}).rules();
  step(2, v1::PieceCommand::TAKE, closing);
  put(cluster, "a2", "/work/z", "z");
  if (step(1, v1::PieceCommand::SEAL, closing).status() == v1::CommandReply::OK)
    found.add("pieces", "a bucket is deleted although a write to it was acknowledged");
}

}  // namespace

void run_directed_trial(std::uint64_t seed, findings& found) try {
  constexpr std::array scripts{commit_before_fence, return_with_last_copies,
                               change_unheard_after_split, retry_after_split, write_while_closing};
  static_assert(scripts.size() == directed_trials);
  if (seed % directed_period >= directed_trials) return;
  virtual_cluster cluster{seed, directed_knobs()};
  cluster.start_all();
  require(cluster.wait_until_ready(20s), "start its cluster");
  put(cluster, "a1", "/work");
  cluster.time().run_for(2s);
  scripts.at(seed % directed_period)(cluster, found);
} catch (const std::runtime_error& problem) {
  found.add("progress", problem.what());
}

}  // namespace dunlin::testkit
