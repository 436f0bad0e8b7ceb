#include "tests/trials/trial.hpp"

#include "apps/testkit/faults/metadata_rot.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/trials/clock_check.hpp"
#include "tests/trials/damage/damage_trial.hpp"
#include "tests/trials/full_disk_check.hpp"
#include "tests/trials/hang_check.hpp"
#include "tests/trials/recovery_check.hpp"
#include "tests/trials/regions/region_trial.hpp"
#include "tests/trials/rest_checks.hpp"
#include "tests/trials/scenes.hpp"
#include "tests/trials/status_check.hpp"
#include "tests/trials/tenants/tenant_trial.hpp"
#include "tests/trials/trial_checks.hpp"
#include "tests/trials/undo/undo_trial.hpp"

#include <caf/actor_registry.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <random>

namespace dunlin::testkit {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t last_events = 80;     // of a failure: what a person reads, and a pipe carries
constexpr std::uint64_t hurries_every = 8;  // of so many faults clients are busy about one,
constexpr std::uint64_t hurries_about_leaders = 2;  // and of so many that may unseat a leader
constexpr std::uint32_t rows_every = 15;            // seconds: all rows of a partition are not free
constexpr std::uint32_t backups_every = 20, backups_first = 12;  // seconds: it takes, then restores
/// One of so many seeds ends with the loss of a majority.
constexpr std::uint64_t recovers_every = 7;

/// After these others may lead, and who led may not know.
bool unseats_leaders(fault what) {
  switch (what) {
    case fault::crash_leader:
    case fault::pause:
    case fault::freeze:
    case fault::cut_both:
    case fault::isolate_leader:
    case fault::halves:
    case fault::bridge:
    case fault::sees_some:
    case fault::swizzle: return true;
    default: return false;
  }
}

double told_at(const std::string& line) { return std::stod(line); }

class trial {
public:
  explicit trial(const trial_options& what)
      : before_(reached_places()), mix_(what), moments_(what.seed + 99) {
    mix_.faults.on_strike([this](fault what) {
      mix_.leases.meet_fault();
      // Right then or a moment later, when those who are left have agreed on something.
      if (moments_() % (unseats_leaders(what) ? hurries_about_leaders : hurries_every) > 0) return;
      const std::chrono::milliseconds wait(moments_() % 1000), length(1000 + moments_() % 1500);
      mix_.cluster->time().events().after(wait, [this, length] { mix_.clients.hurry(length); });
    });
    mix_.users.on_change([this](const std::string& type, const std::string& key) {
      mix_.lookups.about_to_change(type, key);
    });
    mix_.cluster->on_event([this](std::string line) { hear(std::move(line)); });
    if (what.trace) mix_.cluster->trace_everything();
    mix_.report.seed = what.seed;
    mix_.report.knobs = mix_.cluster->shape().told;
  }
  ~trial() {
    // What is still open calls its workload while the cluster goes.
    if (ends_) mix_.cluster.reset();
    // An actor system waits for its actors for ever: better leaked than silent.
    (void)mix_.cluster.release();
  }

  void run() {
    if (!prepare()) return;
    mix_.clients.begin();
    mix_.races.begin();
    mix_.buckets.begin();
    mix_.users.begin();
    mix_.policies.begin();
    mix_.operators.begin();
    mix_.faults.begin();
    every(250ms, [this] { mix_.classes.work(); });
    every(200ms, [this] { mix_.watches.work(); });
    every(400ms, [this] { mix_.file_watches.read(); });
    every(400ms, [this] { mix_.events.work(); });
    every(500ms, [this] { mix_.audits.work(); });
    every(300ms, [this] { mix_.settings.work(); });
    every(600ms, [this] { mix_.declarations.work(); });
    every(350ms, [this] { mix_.schedule.work(); });
    if (mix_.cluster->shape().renewed) {
      mix_.renewals.equip();
      mix_.orders.on_newcomer([this] { mix_.renewals.equip(); });
      every(700ms, [this] { mix_.renewals.work(); });
      every(900ms, [this] { mix_.tokens.work(); });
    }
    if (mix_.cluster->shape().reshaped) {
      mix_.orders.begin({"mix/c2", "mix/c3-2", "mix/c5-1", "mix/crowd-2", "mix/hot-1", "kept/b",
                         "kept/br", "work/race-1", "tight/3", "files/!", "told/s2", "watched/m"});
      mix_.pieces.begin();
      every(250ms, [this] { mix_.copies.look(); });
    }
    for (std::uint32_t second = 1; second <= mix_.what.seconds || is_thin(second); ++second) {
      mix_.cluster->time().run_for(1s);
      status_.look(*mix_.cluster);
      mix_.growth.work(second);
      mix_.sealing.work(second);
      if (second % rows_every == 0)
        mix_.states.check_ticks_and_rows(mix_.files.bucket_id());
      else
        mix_.states.check_ticks();
      if (mix_.cluster->shape().backed_up && second % backups_every == backups_first)
        mix_.backups.work(14s, mix_.may_lack_good_copies());
    }
    if (mix_.growth.has_begun()) ++mix_.report.faults["grow"];
    if (mix_.sealing.rotates()) ++mix_.report.faults["rotate_sealing_key"];
    mix_.found.add_all("status", status_.mistakes());
    mix_.faults.end();
    under_faults_ = false;
    mix_.classes.stop();
    mix_.events.stop();
    mix_.watches.stop();
    mix_.file_watches.stop();
    mix_.kms.stop();
    mix_.tokens.finish();
    mix_.found.add_all("copies", mix_.copies.mistakes());
    mix_.pieces.stop();
    mix_.found.add_all("orders", mix_.orders.end());
    await_progress();
    mix_.found.add_all("audit", mix_.audits.finish());
    mix_.found.add_all("settings", mix_.settings.finish());
    mix_.found.add_all("declarations", mix_.declarations.finish());
    mix_.found.add_all("schedule", mix_.schedule.finish(mix_.had_wrong_clocks()));
    mix_.found.add_all("renewal", mix_.renewals.mistakes());
    mix_.found.add_all("growth", mix_.growth.finish());
    await_moves(mix_);
    mix_.found.add_all("classes", mix_.classes.finish());
    await_moves(mix_);
    mix_.found.add_all(
        "hung disk",
        check_hung_disk(*mix_.cluster,
                        static_cast<partition_id>(
                            mix_.what.seed % (mix_.cluster->topology().options.partitions + 1))));
    mix_.found.add_all("full disks", check_full_disks(*mix_.cluster));
    mix_.found.add_all("clocks", check_clocks(*mix_.cluster));
    if (mix_.cluster->shape().backed_up) mix_.backups.finish();
    mix_.found.add_all("backup", mix_.backups.mistakes());
    check_answers(mix_);
    mix_.found.add_all("events", mix_.events.finish());
    mix_.watches.finish(mix_.found);
    mix_.file_watches.finish(mix_.found);
    check_coherence(mix_);
    await_moves(mix_);
    check_rest(mix_);
    if (!tries_brake(*mix_.cluster)) mix_.found.add_all("sealing", mix_.sealing.finish());
    if (mix_.what.seed % recovers_every == 0) lose_majority();
    check_end();
  }

  /// It cannot go on, not even to let the cluster end: what threw may throw again.
  void give_up(const std::string& checker, const std::string& text) {
    mix_.found.add_all("raft", mix_.cluster->violations());  // They may be the cause.
    mix_.found.add(checker, text);
    ends_ = false;
  }

  trial_report report() {
    mix_.report.failures = mix_.found.all();
    mix_.report.history = mix_.cluster->history();
    if (mix_.report.virtual_seconds == 0) report_end();
    mix_.report.operations = mix_.cluster->requests();
    mix_.report.faults.insert(mix_.faults.counts().begin(), mix_.faults.counts().end());
    mix_.report.faults.insert(mix_.renewals.counts().begin(), mix_.renewals.counts().end());
    mix_.report.faults.insert(mix_.tokens.counts().begin(), mix_.tokens.counts().end());
    mix_.report.faults.insert(mix_.orders.counts().begin(), mix_.orders.counts().end());
    std::ranges::merge(mix_.faults.story(), mix_.orders.story(),
                       std::back_inserter(mix_.report.story), {}, told_at, told_at);
    for (const auto& [name, times] : reached_places())
      mix_.report.reached[name] = times - before_[name];
    return mix_.report;
  }

private:
  /// Where little gets through the faults last longer, up to twice as long.
  bool is_thin(std::uint32_t second) const {
    return mix_.what.seconds >= full_seconds && second <= 2 * mix_.what.seconds &&
           mix_.cluster->requests() < operations_min;
  }

  void every(std::chrono::milliseconds interval, std::function<void()> what) {
    mix_.cluster->time().events().after(interval, [this, interval, what = std::move(what)] {
      if (!under_faults_) return;
      what();
      every(interval, what);
    });
  }

  void hear(std::string line) {
    trace_.push_back(std::move(line));
    if (!mix_.what.trace && trace_.size() > last_events) trace_.pop_front();
  }

  bool prepare() {
    mix_.cluster->start_all();
    if (!mix_.cluster->wait_until_ready(20s)) {
      mix_.found.add("progress", "a new cluster is not ready within 20 s");
      return false;
    }
    mix_.actors = mix_.cluster->time().system().registry().running();
    end_initial_overload();
    for (const auto* bucket : {"/work", "/mix"}) {
      const auto status =
          mix_.cluster->call(mix_.cluster->access_nodes().front(), "PUT", bucket).status;
      if (status == 200) continue;
      mix_.found.add("progress", fmt::format("creating a bucket answered {}", status));
      return false;
    }
    if (mix_.cluster->shape().reshaped) mix_.copies.begin();
    mix_.sealing.begin("sealed");
    if (mix_.cluster->shape().keeps_history) mix_.backups.keep_history();
    mix_.files.begin();
    mix_.delegations.begin();
    mix_.versions.begin();
    if (mix_.cluster->shape().renewed) mix_.tickets.begin();
    mix_.quotas.begin({"work", "mix", "kept", "files"});
    mix_.classes.begin();
    mix_.events.begin();
    mix_.watches.begin();
    mix_.file_watches.begin();
    mix_.audits.begin();
    mix_.kms.begin();
    mix_.volumes.begin(mix_.files.bucket_id());
    mix_.snapshots.begin();
    mix_.leases.begin();
    mix_.declarations.begin();
    set_loads(std::nullopt);
    return true;
  }

  /// Of the access nodes, apart from their connections; nullopt: chance.
  /// A balancer rightly refuses clients until an overloaded node has sampled its lower load.
  void end_initial_overload() {
    const auto refuses =
        !mix_.cluster->topology().nodes_with(topology::role::balancer).empty() &&
        std::ranges::all_of(mix_.cluster->access_nodes(), [this](const auto& name) {
          return mix_.cluster->load(name).sample({}, {}, {}).front().load >= 1;
        });
    set_loads(0.2);
    if (refuses) mix_.cluster->time().run_for(4s);
  }

  void set_loads(std::optional<double> others) {
    for (const auto& name : mix_.cluster->access_nodes())
      mix_.cluster->load(name).set(others);
  }

  /// Everybody's promises once the faults have stopped.
  void await_progress() {
    // Of the load, too: access nodes take whoever comes.
    set_loads(0.2);
    for (const auto& name : mix_.cluster->access_nodes())
      mix_.cluster->load(name).set_leg(0);
    // What the last faults have begun may still end a node: its supervisor starts it again.
    for (int second = 0; second < 3; ++second) {
      mix_.cluster->time().run_for(1s);
      mix_.cluster->start_all();
    }
    // A starting node compares the declarations first, and may wait for a crashed node's turn.
    const auto bound = mix_.declarations.is_active() ? 35s : 15s;
    if (!mix_.cluster->wait_until_ready(bound))
      mix_.found.add("progress", fmt::format("not every node is ready {} s after the last fault",
                                             bound.count()));
    // The clients still write. With the smallest pieces and the longest delays, one snapshot takes
    // nearly a minute, and the first may be outrun.
    if (mix_.faults.counts().contains("flip_metadata"))
      mix_.found.add_all("metadata", await_sound_metadata(*mix_.cluster, 180s));
    mix_.clients.stop();
    mix_.buckets.stop();
    mix_.users.stop();
    mix_.policies.stop();
    mix_.versions.stop();
    mix_.quotas.stop();
    mix_.tickets.stop();
    mix_.operators.stop();
    mix_.volumes.stop();
    mix_.lookups.stop();
    mix_.snapshots.stop();
    mix_.files.stop();
    mix_.delegations.stop();
    mix_.leases.stop();
    mix_.files.expect_no_old_intents();
    const auto finished = [this] {
      return mix_.volumes.finished() && mix_.clients.finished() && mix_.races.finished() &&
             mix_.buckets.finished() && mix_.users.finished() && mix_.policies.finished() &&
             mix_.versions.finished() && mix_.quotas.finished() && mix_.pieces.finished() &&
             mix_.tickets.finished() && mix_.operators.finished() && mix_.files.finished() &&
             mix_.kms.finished() && mix_.snapshots.finished() && mix_.delegations.finished() &&
             mix_.leases.finished() && mix_.file_watches.finished();
    };
    if (!mix_.cluster->time().run_until(finished, 120s))
      mix_.found.add("progress", "the workloads are not through 120 s after the last fault");
    check_times(mix_);
    mix_.cluster->time().run_for(3s);
  }

  void lose_majority() {
    await_moves(mix_);
    ++mix_.report.faults["lost_majority"];
    mix_.found.add_all("recovery", check_recovery(*mix_.cluster, "mix"));
  }

  /// Whatever lives on after its node is in a circle, or waits for what never comes.
  void check_end() {
    report_end();
    for (const auto& name : mix_.cluster->nodes())
      mix_.cluster->crash(name);
    auto& time = mix_.cluster->time();
    ends_ = time.run_until([&] { return time.system().registry().running() == 0; }, 30min);
    if (!ends_)
      mix_.found.add("in flight", fmt::format("{} actors live on without their nodes",
                                              time.system().registry().running()));
  }

  /// As it was before the nodes went.
  void report_end() {
    mix_.report.virtual_seconds = static_cast<double>(mix_.cluster->time().now().count()) / 1e9;
    mix_.report.trace.assign(trace_.begin(), trace_.end());
  }

  std::map<std::string, std::uint64_t> before_;
  trial_mix mix_;
  std::mt19937_64 moments_;  // when clients hurry
  status_check status_;
  bool under_faults_ = true;
  bool ends_ = true;
  std::deque<std::string> trace_;
};

}  // namespace

trial_report run_trial(const trial_options& what) {
  if (what.regions) return run_region_trial(what);
  if (what.tenants) return run_tenant_trial(what);
  if (what.damage) return run_damage_trial(what);
  if (what.undo) return run_undo_trial(what);
  if (what.scenes) return run_scenes_alone(what.seed);
  trial one(what);
  try {
    one.run();
  } catch (const start_refused& problem) {
    one.give_up("start", problem.what());
  } catch (const std::exception& problem) {
    one.give_up("exception", problem.what());
  }
  return one.report();
}

}  // namespace dunlin::testkit
