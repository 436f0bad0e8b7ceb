#include "tests/trials/trial.hpp"

#include "apps/testkit/faults/chaos.hpp"
#include "apps/testkit/faults/renewer.hpp"
#include "apps/testkit/faults/reshaper.hpp"
#include "apps/testkit/faults/token_renewer.hpp"
#include "apps/testkit/knobs.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/bucket_policy_workload.hpp"
#include "tests/trials/bucket_workload.hpp"
#include "tests/trials/cache_checks.hpp"
#include "tests/trials/classes/class_workload.hpp"
#include "tests/trials/client_workload.hpp"
#include "tests/trials/clock_check.hpp"
#include "tests/trials/copy_watch.hpp"
#include "tests/trials/events/event_workload.hpp"
#include "tests/trials/files/file_checks.hpp"
#include "tests/trials/files/file_workload.hpp"
#include "tests/trials/findings.hpp"
#include "tests/trials/hang_check.hpp"
#include "tests/trials/layout_check.hpp"
#include "tests/trials/lookup_workload.hpp"
#include "tests/trials/piece_workload.hpp"
#include "tests/trials/quota_workload.hpp"
#include "tests/trials/race_workload.hpp"
#include "tests/trials/recovery_check.hpp"
#include "tests/trials/regions/region_trial.hpp"
#include "tests/trials/rest_checks.hpp"
#include "tests/trials/scenes.hpp"
#include "tests/trials/state_watch.hpp"
#include "tests/trials/tenants/tenant_trial.hpp"
#include "tests/trials/ticket_workload.hpp"
#include "tests/trials/user_workload.hpp"
#include "tests/trials/version_workload.hpp"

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
constexpr std::uint32_t full_seconds = 60;  // shorter trials promise no number of operations
constexpr std::uint64_t operations_min = 200;
constexpr std::size_t states_max = 50'000;  // of the search for an order, per key
constexpr std::size_t undecided_max = 3;    // keys of some thirty: a soak allows far less

/// Merges follow each other, and each waits until nobody repeats a command.
constexpr auto time_to_move = 240s;
/// Of so many seeds one idles for a minute anyway: a cluster can also go wrong by being left alone.
constexpr std::uint64_t rests_every = 13;
/// One of so many seeds ends with the loss of a majority.
constexpr std::uint64_t recovers_every = 7;

/// After these others may lead, and who led may not know.
bool unseats_leaders(fault what) {
  switch (what) {
    case fault::crash_leader:
    case fault::pause:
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
      : what_(what),
        before_(reached_places()),
        found_(run_opening_trials(what.seed)),
        cluster_(std::make_unique<virtual_cluster>(what.seed, draw_knobs(what.seed))),
        clients_(*cluster_, {.bucket = "mix", .crowd_buckets = {"mix", "work"}}),
        races_(*cluster_, {.rounds = 24, .uploads = what.seed % 16 == 0 ? 1 : 0, .pause = 1200ms}),
        buckets_(*cluster_),
        users_(*cluster_, {.managers = cluster_->shape().user_managers}),
        policies_(*cluster_),
        versions_(*cluster_),
        quotas_(*cluster_),
        pieces_(*cluster_),
        tickets_(*cluster_),
        lookups_(*cluster_),
        files_(*cluster_),
        backups_(*cluster_),
        classes_(*cluster_),
        events_(*cluster_),
        faults_(*cluster_, {.faults = all_faults()}),
        orders_(*cluster_, faults_.unlucky()),
        renewals_(*cluster_),
        tokens_(*cluster_),
        copies_(*cluster_, faults_.unlucky()),
        moments_(what.seed + 99) {
    faults_.on_strike([this](fault what) {
      // Right then or a moment later, when those who are left have agreed on something.
      if (moments_() % (unseats_leaders(what) ? hurries_about_leaders : hurries_every) > 0) return;
      const std::chrono::milliseconds wait(moments_() % 1000), length(1000 + moments_() % 1500);
      cluster_->time().events().after(wait, [this, length] { clients_.hurry(length); });
    });
    users_.on_change([this](const std::string& type, const std::string& key) {
      lookups_.about_to_change(type, key);
    });
    cluster_->on_event([this](std::string line) { hear(std::move(line)); });
    if (what.trace) cluster_->trace_everything();
    report_.seed = what.seed;
    report_.knobs = cluster_->shape().told;
  }
  ~trial() {
    // What is still open calls its workload while the cluster goes.
    if (ends_) cluster_.reset();
    // An actor system waits for its actors for ever: better leaked than silent.
    (void)cluster_.release();
  }

  void run() {
    if (!prepare()) return;
    clients_.begin();
    races_.begin();
    buckets_.begin();
    users_.begin();
    policies_.begin();
    faults_.begin();
    every(250ms, [this] { classes_.work(); });
    every(400ms, [this] { events_.work(); });
    if (cluster_->shape().renewed) {
      renewals_.equip();
      orders_.on_newcomer([this] { renewals_.equip(); });
      every(700ms, [this] { renewals_.work(); });
      every(900ms, [this] { tokens_.work(); });
    }
    if (cluster_->shape().reshaped) {
      orders_.begin({"mix/c2", "mix/c3-2", "mix/c5-1", "mix/crowd-2", "mix/hot-1", "kept/b",
                     "kept/br", "work/race-1", "tight/3", "files/!", "told/s2"});
      pieces_.begin();
      every(250ms, [this] { copies_.look(); });
    }
    for (std::uint32_t second = 1; second <= what_.seconds || is_thin(second); ++second) {
      cluster_->time().run_for(1s);
      if (second % rows_every == 0)
        states_.check_ticks_and_rows(files_.bucket_id());
      else
        states_.check_ticks();
      if (cluster_->shape().backed_up && second % backups_every == backups_first)
        backups_.work(14s, may_lack_good_copies());
    }
    faults_.end();
    under_faults_ = false;
    classes_.stop();
    events_.stop();
    tokens_.finish();
    found_.add_all("copies", copies_.mistakes());
    pieces_.stop();
    found_.add_all("orders", orders_.end());
    await_progress();
    found_.add_all("renewal", renewals_.mistakes());
    await_moves();
    found_.add_all("classes", classes_.finish());
    await_moves();
    found_.add_all("hung disk",
                   check_hung_disk(
                       *cluster_, static_cast<partition_id>(
                                      what_.seed % (cluster_->topology().options.partitions + 1))));
    found_.add_all("clocks", check_clocks(*cluster_));
    if (cluster_->shape().backed_up) backups_.finish();
    found_.add_all("backup", backups_.mistakes());
    check_answers();
    found_.add_all("events", events_.finish());
    check_coherence();
    await_moves();
    check_rest();
    if (what_.seed % recovers_every == 0) lose_majority();
    check_end();
  }

  /// It cannot go on, not even to let the cluster end: what threw may throw again.
  void give_up(const std::string& checker, const std::string& text) {
    found_.add_all("raft", cluster_->violations());  // They may be the cause.
    found_.add(checker, text);
    ends_ = false;
  }

  trial_report report() {
    report_.failures = found_.all();
    report_.history = cluster_->history();
    if (report_.virtual_seconds == 0) report_end();
    report_.operations = cluster_->requests();
    report_.faults.insert(faults_.counts().begin(), faults_.counts().end());
    report_.faults.insert(renewals_.counts().begin(), renewals_.counts().end());
    report_.faults.insert(tokens_.counts().begin(), tokens_.counts().end());
    report_.faults.insert(orders_.counts().begin(), orders_.counts().end());
    std::ranges::merge(faults_.story(), orders_.story(), std::back_inserter(report_.story), {},
                       told_at, told_at);
    for (const auto& [name, times] : reached_places())
      report_.reached[name] = times - before_[name];
    return report_;
  }

private:
  /// Where little gets through the faults last longer, up to twice as long.
  bool is_thin(std::uint32_t second) const {
    return what_.seconds >= full_seconds && second <= 2 * what_.seconds &&
           cluster_->requests() < operations_min;
  }

  void every(std::chrono::milliseconds interval, std::function<void()> what) {
    cluster_->time().events().after(interval, [this, interval, what = std::move(what)] {
      if (!under_faults_) return;
      what();
      every(interval, what);
    });
  }

  void hear(std::string line) {
    trace_.push_back(std::move(line));
    if (!what_.trace && trace_.size() > last_events) trace_.pop_front();
  }

  bool prepare() {
    cluster_->start_all();
    if (!cluster_->wait_until_ready(20s)) {
      found_.add("progress", "a new cluster is not ready within 20 s");
      return false;
    }
    actors_ = cluster_->time().system().registry().running();
    end_initial_overload();
    for (const auto* bucket : {"/work", "/mix"}) {
      const auto status = cluster_->call(cluster_->access_nodes().front(), "PUT", bucket).status;
      if (status == 200) continue;
      found_.add("progress", fmt::format("creating a bucket answered {}", status));
      return false;
    }
    if (cluster_->shape().reshaped) copies_.begin();
    if (cluster_->shape().keeps_history) backups_.keep_history();
    files_.begin();
    versions_.begin();
    if (cluster_->shape().renewed) tickets_.begin();
    // A bucket with a quota is not split.
    if (cluster_->shape().reshaped)
      quotas_.begin({"work"});
    else
      quotas_.begin({"work", "mix", "kept", "files"});
    classes_.begin();
    events_.begin();
    set_loads(std::nullopt);
    return true;
  }

  /// Of the access nodes, apart from their connections; nullopt: chance.
  /// A balancer rightly refuses clients until an overloaded node has sampled its lower load.
  void end_initial_overload() {
    const auto refuses = !cluster_->topology().nodes_with(topology::role::balancer).empty() &&
                         std::ranges::all_of(cluster_->access_nodes(), [this](const auto& name) {
                           return cluster_->load(name).sample({}, {}, {}).front().load >= 1;
                         });
    set_loads(0.2);
    if (refuses) cluster_->time().run_for(4s);
  }

  void set_loads(std::optional<double> others) {
    for (const auto& name : cluster_->access_nodes())
      cluster_->load(name).set(others);
  }

  /// Everybody's promises once the faults have stopped.
  void await_progress() {
    // Of the load, too: access nodes take whoever comes.
    set_loads(0.2);
    for (const auto& name : cluster_->access_nodes())
      cluster_->load(name).set_leg(0);
    // What the last faults have begun may still end a node: its supervisor starts it again.
    for (int second = 0; second < 3; ++second) {
      cluster_->time().run_for(1s);
      cluster_->start_all();
    }
    if (!cluster_->wait_until_ready(15s))
      found_.add("progress", "not every node is ready 15 s after the last fault");
    clients_.stop();
    buckets_.stop();
    users_.stop();
    policies_.stop();
    versions_.stop();
    quotas_.stop();
    tickets_.stop();
    lookups_.stop();
    files_.stop();
    files_.expect_no_old_intents();
    const auto finished = [this] {
      return clients_.finished() && races_.finished() && buckets_.finished() && users_.finished() &&
             policies_.finished() && versions_.finished() && quotas_.finished() &&
             pieces_.finished() && tickets_.finished() && files_.finished();
    };
    if (!cluster_->time().run_until(finished, 120s))
      found_.add("progress", "the workloads are not through 120 s after the last fault");
    check_times();
    cluster_->time().run_for(3s);
  }

  void await_moves() {
    if (cluster_->shape().reshaped) found_.add_all("layout", check_layout(*cluster_, time_to_move));
  }

  /// A node answers within 30 s. A session waits longer, so that it hears what a node has to say:
  /// for one that died in silence, and at each try; and a balancer may ask a second node meanwhile.
  void check_times() {
    auto answer = 30s, silence = 30s;
    if (cluster_->clients()) {
      const auto& clients = cluster_->shape().clients;
      const auto a_try = std::chrono::ceil<std::chrono::seconds>(clients.answer_timeout + 5s);
      silence = clients.tries * a_try + clients.refusals * 3s;
      if (!cluster_->balancer_doors().empty()) answer = a_try;
    }
    const auto look = [this](const char* what, const auto& longest, std::chrono::seconds bound) {
      if (longest.took > bound)
        found_.add("progress",
                   fmt::format("{} {} {} ms", longest.request, what, longest.took.count()));
    };
    look("was answered after", cluster_->longest_answer(), answer);
    look("was given up after", cluster_->longest_silence(), silence);
  }

  void check_answers() {
    clients_.read_all();
    found_.add_all("answers", clients_.history().mistakes());
    found_.add_all("listings", clients_.mistakes());
    found_.add_all("linearizable", clients_.history().judge_all(states_max));
    report_.histories = clients_.history().histories().size();
    report_.undecided = clients_.history().undecided();
    if (report_.undecided > undecided_max)
      found_.add("thin", fmt::format("{} of {} histories were too hard to judge", report_.undecided,
                                     report_.histories));
    // Until then a node may serve what it knew before the last change.
    cluster_->time().run_for(cluster_->topology().options.caches.at("object").staleness_max);
    races_.check_all();
    found_.add_all("races", races_.mistakes());
    // Rounds that failed put the next one off by up to sixteen times.
    versions_.read_all(collects_soon(*cluster_) ? 120s : 0s);
    found_.add_all("versions", versions_.mistakes());
    found_.add_all("pieces", pieces_.mistakes());
    found_.add_all("files", files_.mistakes());
    tickets_.read_all();
    found_.add_all("tickets", tickets_.mistakes());
    quotas_.fill_up();
    found_.add_all("quotas", quotas_.mistakes());
  }

  /// Last of those that make requests: nothing changes any more.
  void check_coherence() {
    buckets_.read_all();
    users_.read_all();
    policies_.read_all();
    found_.add_all("access", users_.mistakes());
    found_.add_all("access", policies_.mistakes());
    found_.add_all("answers", buckets_.mistakes());
    found_.add_all("buckets in time", buckets_.judge_all(states_max));
    found_.add_all("hearing", check_hearing(*cluster_, 20s));
    auto buckets = buckets_.names();
    for (auto& name : policies_.names())
      buckets.push_back(std::move(name));
    found_.add_all("caches",
                   check_caches(*cluster_, {buckets, users_.access_keys(), users_.policies()}));
    found_.add_all("look-ups", lookups_.mistakes());
    found_.add_all("staleness", check_staleness(*cluster_));
    found_.add_all("samples", lookups_.sampled_wrong());
  }

  void check_rest() {
    rest_checks rest(*cluster_, found_,
                     {.bits_flipped = faults_.counts().contains("flip_bits"),
                      .may_lack_good_copies = may_lack_good_copies()});
    if (what_.seed % rests_every == 0) cluster_->time().run_for(60s);
    rest.check_streams();
    rest.check_copies();
    await_moves();
    states_.check_ticks_and_rows();
    found_.add_all("file rows", check_files(bucket_rows(*cluster_)));
    rest.check_nodes();
    if (what_.seconds >= full_seconds &&
        (faults_.counts().size() < 3 || cluster_->requests() < operations_min))
      found_.add("thin", "fewer than 3 kinds of fault or 200 operations");
    rest.check_actors(actors_);
    if (collects_soon(*cluster_)) rest.check_collection(faults_.greatest_lead());
  }

  void lose_majority() {
    await_moves();
    ++report_.faults["lost_majority"];
    found_.add_all("recovery", check_recovery(*cluster_, "mix"));
  }

  /// Of a quorum of two, one copy may be damaged and the other on a node that nobody waits for.
  bool may_lack_good_copies() const {
    return faults_.counts().contains("flip_bits") && copies_.saw_a_node_lost();
  }

  /// Whatever lives on after its node is in a circle, or waits for what never comes.
  void check_end() {
    report_end();
    for (const auto& name : cluster_->nodes())
      cluster_->crash(name);
    auto& time = cluster_->time();
    ends_ = time.run_until([&] { return time.system().registry().running() == 0; }, 30min);
    if (!ends_)
      found_.add("in flight", fmt::format("{} actors live on without their nodes",
                                          time.system().registry().running()));
  }

  /// As it was before the nodes went.
  void report_end() {
    report_.virtual_seconds = static_cast<double>(cluster_->time().now().count()) / 1e9;
    report_.trace.assign(trace_.begin(), trace_.end());
  }

  trial_options what_;
  std::map<std::string, std::uint64_t> before_;
  findings found_;  // before the cluster, since only one virtual cluster may exist at a time
  std::unique_ptr<virtual_cluster> cluster_;
  client_workload clients_;
  race_workload races_;
  bucket_workload buckets_;
  user_workload users_;
  bucket_policy_workload policies_;
  version_workload versions_;
  quota_workload quotas_;
  piece_workload pieces_;
  ticket_workload tickets_;
  lookup_workload lookups_;
  file_workload files_;
  backup_workload backups_;
  class_workload classes_;
  event_workload events_;
  chaos faults_;
  reshaper orders_;
  renewer renewals_;
  token_renewer tokens_;
  copy_watch copies_;
  std::mt19937_64 moments_;  // when clients hurry
  state_watch states_{*cluster_, found_};
  std::size_t actors_ = 0;  // of a cluster at rest
  bool under_faults_ = true;
  bool ends_ = true;
  std::deque<std::string> trace_;
  trial_report report_;
};

}  // namespace

trial_report run_trial(const trial_options& what) {
  if (what.regions) return run_region_trial(what);
  if (what.tenants) return run_tenant_trial(what);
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
