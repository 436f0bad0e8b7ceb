#include "tests/trials/lease_scenes/lease_scenes.hpp"

#include "tests/trials/directed/steps.hpp"
#include "tests/trials/lease_scenes/lease_scripts.hpp"

#include <fmt/format.h>

#include <array>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace dunlin::testkit {

namespace {

using namespace std::chrono_literals;

/// The caches of rights last long, so that a node that is cut off still accepts requests.
knobs lending_cluster(bool by_clock) {
  auto shape = directed::small_cluster();
  auto& text = shape.topology;
  if (by_clock) text.insert(text.find("partitions"), "read_lease = true\n");
  const std::string bounded = "mode = \"bounded\"";
  text.replace(text.find(bounded), bounded.size(), "mode = \"validated\"");
  for (const auto number : {1, 2})
    text.insert(text.find(fmt::format("name = \"a{}\"", number)),
                fmt::format("nfs = \"127.0.0.1:{}\"\n", 7900 + number));
  for (const auto* type : {"bucket", "user", "policy"})
    text += fmt::format("[cache.{}]\nstaleness_max = \"30s\"\n", type);
  text += "[cache]\nsamples_per_second = 0\n";  // a sample's query would disturb the scripts
  text += "[[target]]\nname = 'hook'\nurl = 'amqp://127.0.0.1'\nbuckets = '*'\n";
  return shape;
}

/// The history is judged even if the script fails, since a stale read may be the cause.
void play_on(lease_stage& stage, const std::function<void()>& script, findings& found) {
  try {
    script();
    stage.finish();
  } catch (const std::runtime_error& problem) {
    found.add("progress", problem.what());
  }
  found.add_all("leases", stage.items.mistakes());
  found.add_all("raft", stage.cluster.violations());
}

void play_in_cluster(void (*script)(lease_stage&), const lease_setting& setting, findings& found) {
  virtual_cluster cluster{setting.seed, lending_cluster(setting.by_clock)};
  cluster.start_all();
  directed::require(cluster.wait_until_ready(20s), "start its cluster");
  if (setting.kind == quiet_kind::object)
    directed::put(cluster, "a1", "/work");
  else
    create_file_bucket(cluster, "work");
  lease_stage stage(cluster, setting, "a1", "a2", cluster.nodes());
  play_on(
      stage, [&] { script(stage); }, found);
}

void play_in_regions(void (*script)(standby_world&, lease_stage&), const lease_setting& setting,
                     findings& found) {
  // A node that has lost a cache update learns so from the next news, which must come late.
  std::string slow_news = "[queue]\nnews_interval = '10s'\n";
  for (const auto* type : {"bucket", "user", "policy"})
    slow_news += fmt::format("[cache.{}]\nstaleness_max = '60s'\n", type);
  standby_world world(setting.seed, 3, slow_news, setting.by_clock);
  world.must(first_site, "PUT", "/work");
  // Orders and requests between the regions need n1.
  const auto* holder = world.leader_of(1) == "n2" ? "n3" : "n2";
  auto nodes = world.nodes();
  for (auto& name : world.nodes_of(second_site))
    nodes.push_back(std::move(name));
  lease_stage stage(world, setting, holder, "w1", std::move(nodes));
  world.add_standby("work");
  play_on(
      stage, [&] { script(world, stage); }, found);
}

void play_lease_scene(lease_scene scene, const lease_setting& setting, findings& found) {
  using namespace lease_scripts;
  const auto in_cluster = [&](auto* script) { play_in_cluster(script, setting, found); };
  switch (scene) {
    case lease_scene::holder_cut_off: return in_cluster(cut_off_holder);
    case lease_scene::holder_paused: return in_cluster(pause_holder);
    case lease_scene::leader_cut_off_with_holder: return in_cluster(cut_off_leader_with_holder);
    case lease_scene::leader_restarts: return in_cluster(restart_leader);
    case lease_scene::leader_steps_down: return in_cluster(depose_leader);
    case lease_scene::hand_over: return in_cluster(lease_scripts::hand_over);
    case lease_scene::change_of_voters: return in_cluster(change_voters);
    case lease_scene::split: return in_cluster(lease_scripts::split);
    case lease_scene::merge: return in_cluster(lease_scripts::merge);
    case lease_scene::change_learned_elsewhere: return in_cluster(learn_elsewhere);
    case lease_scene::recall_overtakes_grant: return in_cluster(overtake_grant);
    case lease_scene::holder_frozen: return in_cluster(freeze_holder);
    case lease_scene::leader_frozen_with_holder: return in_cluster(freeze_leader_with_holder);
    case lease_scene::late_confirmation: return in_cluster(delay_confirmation);
    case lease_scene::confirmation_overtakes_grant:
      return in_cluster(overtake_grant_by_confirmation);
    case lease_scene::standby_switch: return play_in_regions(switch_to_standby, setting, found);
    case lease_scene::standby_takeover: return play_in_regions(promote_standby, setting, found);
  }
}

}  // namespace

void run_lease_scene(lease_scene scene, lease_setting setting, findings& found) {
  if (scene == lease_scene::change_learned_elsewhere) setting.earlier_changes = 0;
  if (scene == lease_scene::change_learned_elsewhere ||
      scene >= lease_scene::confirmation_overtakes_grant)
    setting.kind = quiet_kind::object;
  if (scene >= lease_scene::holder_frozen && scene < lease_scene::standby_switch)
    setting.by_clock = false;
  findings own;
  try {
    play_lease_scene(scene, setting, own);
  } catch (const std::runtime_error& problem) {
    own.add("progress", problem.what());
  } catch (const files::refusal& why) {
    own.add("progress", "an NFS call has failed with " + Error_Name(why.code));
  }
  for (const auto& line : own.all())
    found.add(line.substr(0, line.find(':')),
              fmt::format("in lease scene {} with item kind {},{}", static_cast<int>(scene),
                          static_cast<int>(setting.kind), line.substr(line.find(':') + 1)));
}

// The periods have no common factor, so every combination comes up.
void run_lease_scene(std::uint64_t seed, findings& found) {
  constexpr auto scenes = static_cast<std::uint64_t>(lease_scene::standby_takeover) + 1;
  constexpr std::array kinds{quiet_kind::object, quiet_kind::attributes, quiet_kind::contents,
                             quiet_kind::object, quiet_kind::name,       quiet_kind::download,
                             quiet_kind::path};
  run_lease_scene(static_cast<lease_scene>(seed % scenes),
                  {.seed = seed,
                   .kind = kinds.at(seed % kinds.size()),
                   .earlier_changes = static_cast<int>(seed % 3),
                   .has_drift = seed % 2 == 1,
                   .by_clock = seed % 5 < 2},
                  found);
}

}  // namespace dunlin::testkit
