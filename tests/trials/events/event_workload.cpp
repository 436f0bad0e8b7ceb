#include "tests/trials/events/event_workload.hpp"

#include "tests/trials/classes/class_world.hpp"

namespace dunlin::testkit {

using namespace std::chrono_literals;

void event_workload::add_rules(const std::string& bucket, const std::string& rules) {
  if (const auto said = put_notifications(cluster_, bucket, rules); said.status != 200)
    ledger_.mistakes.push_back("the rules of " + bucket + " are refused: " + said.body);
}

void event_workload::begin() {
  cluster_.call(cluster_.access_nodes().front(), "PUT", "/told");
  enable_versioning(cluster_, "told");
  ledger_.lossy_prefix = "/told/l";
  add_rules("told", notification_rule("strict", "s") + notification_rule("lossy", "l"));
  if (random_() % 2 == 0) add_rules("mix", notification_rule("broker"));
  if (random_() % 2 == 0) return;
  add_rules("files", notification_rule("broker"));
  paths_.emplace_back("/files/told");
}

void event_workload::work() {
  for (const auto* target : {"strict", "lossy", "broker"})
    if (random_() % 16 == 0)
      cluster_.targets().faults[target] = static_cast<virtual_targets::fault>(random_() % 7 % 6);
  // A refused event waits for a minute, so late ones would prolong the trial.
  ledger_.refused_prefix = cluster_.time().now() < 20s && random_() % 16 == 0 ? "/told/s3" : "none";
  const auto path = paths_.at(random_() % paths_.size());
  if (!busy_.insert(path).second) return;
  const auto deletes = path.starts_with("/told") && random_() % 4 == 0;
  cluster_.send(cluster_.any_access_node(random_), deletes ? "DELETE" : "PUT", path, "", "",
                [this, path](const auto& said) {
                  ledger_.note_write(path, said);
                  busy_.erase(path);
                });
}

void event_workload::stop() {
  cluster_.targets().faults.clear();
  ledger_.refused_prefix = "none";
}

std::vector<std::string> event_workload::finish() {
  cluster_.time().run_until([this] { return busy_.empty(); }, 120s);
  return ledger_.finish("told");
}

void run_event_scene(std::uint64_t seed, findings& found) try {
  class_world world(
      seed, {.racks = "1",
             .object_keys = "replicas = 1",
             .more = "[[target]]\nname = 'hook'\nurl = 'amqp://127.0.0.1'\nbuckets = '*'\n"});
  auto& cluster = world.cluster;
  event_ledger ledger(cluster);
  enable_versioning(cluster, "data");
  put_notifications(cluster, "data", notification_rule("hook"));
  const auto write = [&](const std::string& path, int times) {
    while (times-- > 0)
      ledger.note_write(path, cluster.call("a1", "PUT", path));
  };
  v1::LayoutOrder split, merge;
  split.set_action(v1::LayoutOrder::SPLIT);
  split.set_bucket("data");
  split.set_key("m");
  merge.set_action(v1::LayoutOrder::MERGE);
  merge.set_partition(2);
  cluster.targets().faults["hook"] = virtual_targets::fault::dead;
  for (const auto& order : {split, merge}) {
    // The lower partition reads on beyond the ticks that the merge brings.
    write("/data/z", 3);
    write("/data/a", 12);
    world.await("the order", [&] { return cluster.order("a1", order).refusal().empty(); });
    world.await("the handover", [&] {
      return !cluster.layout().has_handover() &&
             cluster.layout().partitions_size() == (order.partition() == 0 ? 2 : 1);
    });
  }
  write("/data/z", 1);
  cluster.targets().faults["hook"] = virtual_targets::fault::slow;
  found.add_all("events", ledger.finish("data"));
} catch (const std::runtime_error& unmet) {
  found.add("event scene", unmet.what());
}

}  // namespace dunlin::testkit
