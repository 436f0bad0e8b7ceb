#include "tests/trials/scenes.hpp"

#include "tests/trials/classes/class_scenes.hpp"
#include "tests/trials/damage/damage_trial.hpp"
#include "tests/trials/directed/directed_trials.hpp"
#include "tests/trials/events/event_workload.hpp"
#include "tests/trials/files/file_races.hpp"
#include "tests/trials/files/volume_scene.hpp"
#include "tests/trials/lease_scenes/lease_scenes.hpp"
#include "tests/trials/regions/region_trial.hpp"
#include "tests/trials/separate_trial.hpp"
#include "tests/trials/tenants/tenant_trial.hpp"
#include "tests/trials/undo/undo_trial.hpp"
#include "tests/trials/watches/watch_workload.hpp"

namespace dunlin::testkit {

namespace {

constexpr std::uint64_t regions_every = 8;

void run_scenes(std::uint64_t seed, findings& found) {
  run_directed_trial(seed, found);
  run_file_races(seed, found);
  run_volume_scene(seed, found);
  run_class_scene(seed, found);
  run_event_scene(seed, found);
  run_watch_scene(seed, found);
  run_lease_scene(seed, found);
}

}  // namespace

findings run_opening_trials(std::uint64_t seed) {
  findings found;
  run_scenes(seed, found);
  const auto add = [&](const trial_report& of) {
    for (const auto& line : of.failures)
      found.add(line.substr(0, line.find(':')),
                "with --" + of.knobs.at("trial") + "," + line.substr(line.find(':') + 1));
  };
  if (seed % regions_every == 0) add(run_region_trial({.seed = seed}));
  if (seed % regions_every == regions_every / 2) add(run_tenant_trial({.seed = seed}));
  if (seed % regions_every == regions_every / 4) add(run_damage_trial({.seed = seed}));
  if (seed % regions_every == regions_every * 3 / 4) add(run_undo_trial({.seed = seed}));
  return found;
}

trial_report run_scenes_alone(std::uint64_t seed) {
  return run_separate_trial(seed, "scenes", "exception",
                            [&](findings& found, trial_report&) { run_scenes(seed, found); });
}

}  // namespace dunlin::testkit
