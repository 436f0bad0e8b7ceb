#include "tests/trials/trial.hpp"

#include "apps/testkit/faults/chaos.hpp"
#include "apps/testkit/faults/renewer.hpp"
#include "apps/testkit/faults/reshaper.hpp"
#include "apps/testkit/faults/token_renewer.hpp"
#include "apps/testkit/knobs.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/brake_check.hpp"
#include "tests/trials/bucket_policy_workload.hpp"
#include "tests/trials/bucket_workload.hpp"
#include "tests/trials/cache_checks.hpp"
#include "tests/trials/client_workload.hpp"
#include "tests/trials/clock_check.hpp"
#include "tests/trials/copy_watch.hpp"
#include "tests/trials/hang_check.hpp"
#include "tests/trials/layout_check.hpp"
#include "tests/trials/line_checks.hpp"
#include "tests/trials/lookup_workload.hpp"
#include "tests/trials/page_ledger.hpp"
#include "tests/trials/piece_workload.hpp"
#include "tests/trials/quiet_checks.hpp"
#include "tests/trials/quota_check.hpp"
#include "tests/trials/quota_workload.hpp"
#include "tests/trials/race_workload.hpp"
#include "tests/trials/state_checks.hpp"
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
constexpr int failures_max = 8;             // of one checker: the others may say more about it
constexpr std::uint64_t hurries_every = 8;  // of so many faults clients are busy about one,
constexpr std::uint64_t hurries_about_leaders = 2;  // and of so many that may unseat a leader
constexpr std::uint32_t rows_every = 15;            // seconds: all rows of a partition are not free
constexpr std::uint32_t backups_every = 20, backups_first = 12;  // seconds: it takes, then restores
constexpr std::uint64_t brakes_every = 4;   // of so many seeds that collect soon: four hundred PUTs
constexpr std::uint32_t full_seconds = 60;  // shorter trials promise no number of operations
constexpr std::uint64_t operations_min = 200;
constexpr std::size_t states_max = 50'000;  // of the search for an order, per key
constexpr std::size_t undecided_max = 3;    // keys of some thirty: a soak allows far less

/// For all that mends itself after the faults, together: copies of pages, replicas that lag, moves.
constexpr auto time_to_settle = 70s;
/// Merges follow each other, and each waits until nobody repeats a command.
constexpr auto time_to_move = 240s;
/// Leaders write entries of their own, so replicas are equal only from time to time.
constexpr auto time_to_agree = 10s;
/// Of so many seeds one idles for a minute anyway: a cluster can also go wrong by being left alone.
constexpr std::uint64_t rests_every = 13;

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
        backups_(*cluster_),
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
    if (cluster_->shape().renewed) {
      renewals_.equip();
      orders_.on_newcomer([this] { renewals_.equip(); });
      every(700ms, [this] { renewals_.work(); });
      every(900ms, [this] { tokens_.work(); });
    }
    if (cluster_->shape().reshaped) {
      orders_.begin({"mix/c2", "mix/c3-2", "mix/c5-1", "mix/crowd-2", "mix/hot-1", "kept/b",
                     "kept/br", "work/race-1", "tight/3"});
      pieces_.begin();
      every(250ms, [this] { copies_.look(); });
    }
    for (std::uint32_t second = 1; second <= what_.seconds || is_thin(second); ++second) {
      cluster_->time().run_for(1s);
      look_at_states(second % rows_every == 0);
      if (cluster_->shape().backed_up && second % backups_every == backups_first)
        backups_.work(14s, may_lack_good_copies());
    }
    faults_.end();
    under_faults_ = false;
    tokens_.finish();
    fail_all("copies", copies_.mistakes());
    pieces_.stop();
    fail_all("orders", orders_.end());
    await_progress();
    fail_all("renewal", renewals_.mistakes());
    await_moves();
    fail_all("hung disk",
             check_hung_disk(*cluster_,
                             static_cast<partition_id>(
                                 what_.seed % (cluster_->topology().options.partitions + 1))));
    fail_all("clocks", check_clocks(*cluster_));
    if (cluster_->shape().backed_up) backups_.finish();
    fail_all("backup", backups_.mistakes());
    check_answers();
    check_coherence();
    await_moves();
    settled_by_ = cluster_->time().now() + time_to_settle;
    if (what_.seed % rests_every == 0) cluster_->time().run_for(60s);
    check_streams();
    check_rest();
    check_leftovers();
    check_end();
  }

  void fail(const std::string& checker, const std::string& text) {
    if (++failed_[checker] <= failures_max) report_.failures.push_back(checker + ": " + text);
  }

  /// It cannot go on, not even to let the cluster end: what threw may throw again.
  void give_up(const std::string& checker, const std::string& text) {
    fail(checker, text);
    ends_ = false;
  }

  trial_report report() {
    report_.history = cluster_->history();
    if (report_.virtual_seconds == 0) report_end();
    report_.operations = cluster_->requests();
    report_.faults = faults_.counts();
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

  void fail_all(const std::string& checker, const std::vector<std::string>& texts) {
    for (const auto& text : texts)
      fail(checker, text);
  }

  std::chrono::seconds left_to_settle() const {
    return std::max(0s,
                    std::chrono::floor<std::chrono::seconds>(settled_by_ - cluster_->time().now()));
  }

  void settle(const std::function<bool()>& is_settled) {
    cluster_->time().driver().run_until(is_settled, left_to_settle(), 2s);
  }

  bool prepare() {
    cluster_->start_all();
    if (!cluster_->wait_until_ready(20s)) {
      fail("progress", "a new cluster is not ready within 20 s");
      return false;
    }
    actors_ = cluster_->time().system().registry().running();
    set_loads(0.2);
    for (const auto* bucket : {"/work", "/mix"}) {
      const auto status = cluster_->call(cluster_->access_nodes().front(), "PUT", bucket).status;
      if (status == 200) continue;
      fail("progress", fmt::format("creating a bucket answered {}", status));
      return false;
    }
    if (cluster_->shape().reshaped) copies_.begin();
    if (cluster_->shape().keeps_history) backups_.keep_history();
    versions_.begin();
    if (cluster_->shape().renewed) tickets_.begin();
    // A bucket with a quota is not split.
    if (cluster_->shape().reshaped)
      quotas_.begin({"work"});
    else
      quotas_.begin({"work", "mix", "kept"});
    set_loads(std::nullopt);
    return true;
  }

  /// Of the access nodes, apart from their connections; nullopt: chance.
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
      fail("progress", "not every node is ready 15 s after the last fault");
    clients_.stop();
    buckets_.stop();
    users_.stop();
    policies_.stop();
    versions_.stop();
    quotas_.stop();
    tickets_.stop();
    lookups_.stop();
    const auto finished = [this] {
      return clients_.finished() && races_.finished() && buckets_.finished() && users_.finished() &&
             policies_.finished() && versions_.finished() && quotas_.finished() &&
             pieces_.finished() && tickets_.finished();
    };
    if (!cluster_->time().run_until(finished, 120s))
      fail("progress", "the workloads are not through 120 s after the last fault");
    check_times();
    cluster_->time().run_for(3s);
  }

  void await_moves() {
    if (cluster_->shape().reshaped) fail_all("layout", check_layout(*cluster_, time_to_move));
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
        fail("progress", fmt::format("{} {} {} ms", longest.request, what, longest.took.count()));
    };
    look("was answered after", cluster_->longest_answer(), answer);
    look("was given up after", cluster_->longest_silence(), silence);
  }

  void check_streams() {
    if (!cluster_->clients()) return;
    fail_all("asked twice", cluster_->asked().mistakes());
    if (const auto garbled = cluster_->clients()->counts().garbled; garbled > 0)
      fail("garbled", fmt::format("{} answers that are not HTTP", garbled));
    check_lines();
    // Sessions go when they are told, and the entries let them.
    cluster_->clients()->leave();
    cluster_->time().run_for(1s);
    for (const auto& name : cluster_->access_nodes())
      if (const auto left = cluster_->connections(name); left > 0)
        fail("leaks", fmt::format("{} has {} connections of nobody", name, left));
    for (const auto& name : cluster_->nodes())
      if (const auto left = cluster_->lines(name); left > 0)
        fail("leaks", fmt::format("{} has {} lines of nobody", name, left));
  }

  void check_lines() {
    settle([this] { return stray_lines(*cluster_).empty() && open_moves(*cluster_).empty(); });
    fail_all("leaks", stray_lines(*cluster_));
    fail_all("moves", open_moves(*cluster_));
  }

  void check_answers() {
    clients_.read_all();
    fail_all("answers", clients_.history().mistakes());
    fail_all("listings", clients_.mistakes());
    fail_all("linearizable", clients_.history().judge_all(states_max));
    report_.histories = clients_.history().histories().size();
    report_.undecided = clients_.history().undecided();
    if (report_.undecided > undecided_max)
      fail("thin", fmt::format("{} of {} histories were too hard to judge", report_.undecided,
                               report_.histories));
    // Until then a node may serve what it knew before the last change.
    cluster_->time().run_for(cluster_->topology().options.caches.at("object").staleness_max);
    races_.check_all();
    fail_all("races", races_.mistakes());
    // Rounds that failed put the next one off by up to sixteen times.
    versions_.read_all(collects_soon() ? 120s : 0s);
    fail_all("versions", versions_.mistakes());
    fail_all("pieces", pieces_.mistakes());
    tickets_.read_all();
    fail_all("tickets", tickets_.mistakes());
    quotas_.fill_up();
    fail_all("quotas", quotas_.mistakes());
  }

  /// Last of those that make requests: nothing changes any more.
  void check_coherence() {
    buckets_.read_all();
    users_.read_all();
    policies_.read_all();
    fail_all("access", users_.mistakes());
    fail_all("access", policies_.mistakes());
    fail_all("answers", buckets_.mistakes());
    fail_all("buckets in time", buckets_.judge_all(states_max));
    fail_all("hearing", check_hearing(*cluster_, 20s));
    auto buckets = buckets_.names();
    for (auto& name : policies_.names())
      buckets.push_back(std::move(name));
    fail_all("caches", check_caches(*cluster_, {buckets, users_.access_keys(), users_.policies()}));
    fail_all("look-ups", lookups_.mistakes());
    fail_all("staleness", check_staleness(*cluster_));
    fail_all("samples", lookups_.sampled_wrong());
  }

  /// What must hold at any moment: of the ticks of all replicas, now and then of the rows of one.
  void look_at_states(bool at_rows) {
    for (const auto id : cluster_->partitions()) {
      bool looked = false;
      for (const auto& name : cluster_->partition_nodes(id))
        // A look that meets an error would end the store, as any read does.
        if (const auto state = cluster_->disk_may_fail(name) ? nullptr : cluster_->state(name, id);
            state && look_at_state(id, *state, at_rows && !looked))
          looked = true;
    }
  }

  /// False: a fault of the node's disk has met the look itself.
  bool look_at_state(partition_id id, kv_store& state, bool at_rows) {
    try {
      fail_all("ticks", ticks_.observe(id, state_of(state)));
      if (!at_rows) return true;
      const auto rows = served_rows(state);
      fail_all("state", check_rows(rows));
      if (id != 0) fail_all("quotas", check_quotas(rows));
      return true;
    } catch (const store_error&) {
      return false;
    }
  }

  void check_rest() {
    for (const auto& name : cluster_->nodes())
      if (!cluster_->runs(name)) fail("progress", name + " is down though the faults are over");
    if (cluster_->open_requests() > 0)
      fail("in flight",
           fmt::format("{} requests are without an answer", cluster_->open_requests()));
    settle([this] {
      return check_pages(*cluster_, whole_copies()).empty() && stray_buckets().empty();
    });
    fail_all("replicas", check_states(*cluster_, left_to_settle() + time_to_agree));
    fail_all("pages", check_pages(*cluster_, whole_copies()));
    fail_all("raft", cluster_->violations());
    await_moves();
    look_at_states(true);
    fail_all("buckets", stray_buckets());
    check_log_bytes();
    fail_all("ends", cluster_->own_ends());
    check_error_lines();
    if (what_.seconds >= full_seconds &&
        (faults_.counts().size() < 3 || cluster_->requests() < operations_min))
      fail("thin", "fewer than 3 kinds of fault or 200 operations");
  }

  /// Of a quorum of two, one copy may be damaged and the other on a node that nobody waits for.
  bool may_lack_good_copies() const {
    return faults_.counts().contains("flip_bits") && copies_.saw_a_node_lost();
  }

  /// That every object is whole in the end is asked all the same.
  void check_error_lines() {
    for (const auto& line : cluster_->error_lines())
      if (!may_lack_good_copies() || line.find("partition.body_lost") == std::string::npos)
        fail("error lines", line);
  }

  /// Of each page at least. Damage on the one unlucky node is found when it is read.
  std::uint32_t whole_copies() const {
    const auto& options = cluster_->topology().options;
    const auto damaged = faults_.counts().contains("flip_bits");
    return std::min(options.write_quorum, options.object_replicas - (damaged ? 1 : 0));
  }

  std::vector<std::string> stray_buckets() {
    std::vector<std::string> found;
    const auto root = any_rows(0);
    for (const auto id : cluster_->bucket_partitions())
      if (const auto rows = any_rows(id); root && rows)
        for (auto& text : check_buckets(*root, *rows))
          found.push_back(std::move(text));
    return found;
  }

  std::optional<partition_rows> any_rows(partition_id id) {
    for (const auto& name : cluster_->partition_nodes(id))
      if (const auto state = cluster_->state(name, id)) return served_rows(*state);
    fail("progress", fmt::format("partition {} has no replica that runs", id));
    return std::nullopt;
  }

  void check_log_bytes() {
    for (const auto& name : cluster_->nodes()) {
      std::uint64_t bytes = 0;
      for (const auto& [path, size] : cluster_->disk(name).durable_files("wal"))
        bytes += size;
      if (bytes > cluster_->topology().options.wal_bytes_max)
        fail("bounds", fmt::format("the log of {} has {} bytes", name, bytes));
    }
  }

  bool collects_soon() const {
    const auto& tuning = cluster_->shape().tuning;
    return tuning.collect_interval <= 3s && tuning.garbage_grace <= 8s &&
           tuning.sweep_interval <= 20s && tuning.orphan_age <= 15s &&
           cluster_->topology().options.replica_sets <= 16;
  }

  /// Nothing stays in flight for ever, and in clusters that collect soon enough to wait for it
  /// nothing stays on disk that nobody names.
  void check_leftovers() {
    auto& time = cluster_->time();
    const auto running = [&] { return time.system().registry().running(); };
    const auto nodes = cluster_->nodes().size();
    // Each node makes a stub of a remote role when it first needs it.
    auto stubs = nodes * (nodes - 1) * (cluster_->topology().options.partitions + 4) + nodes;
    if (cluster_->shape().reshaped) stubs += actors_of_growth(*cluster_, actors_);
    if (!time.run_until([&] { return running() <= actors_ + stubs; }, 120s))
      fail("in flight", fmt::format("{} actors run, {} at first", running(), actors_));
    const auto& tuning = cluster_->shape().tuning;
    if (!collects_soon()) return;
    // Rounds that failed put the next one off by up to sixteen times; a sweep takes a second a set.
    fail_all("leaks", check_collected(*cluster_,
                                      faults_.greatest_lead() + 20 * tuning.sweep_interval + 60s));
    fail_all("pages after collection", check_pages(*cluster_, whole_copies()));
    // Brakes are by partition: one that splits by itself would leave too few objects in each.
    const auto& options = cluster_->topology().options;
    if (what_.seed % brakes_every == 0 && options.split_bytes + options.split_rate == 0)
      fail_all("brake", check_brake(*cluster_, "mix"));
  }

  /// Whatever lives on after its node is in a circle, or waits for what never comes.
  void check_end() {
    report_end();
    for (const auto& name : cluster_->nodes())
      cluster_->crash(name);
    auto& time = cluster_->time();
    ends_ = time.run_until([&] { return time.system().registry().running() == 0; }, 30min);
    if (!ends_)
      fail("in flight", fmt::format("{} actors live on without their nodes",
                                    time.system().registry().running()));
  }

  /// As it was before the nodes went.
  void report_end() {
    report_.virtual_seconds = static_cast<double>(cluster_->time().now().count()) / 1e9;
    report_.trace.assign(trace_.begin(), trace_.end());
  }

  trial_options what_;
  std::map<std::string, std::uint64_t> before_;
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
  backup_workload backups_;
  chaos faults_;
  reshaper orders_;
  renewer renewals_;
  token_renewer tokens_;
  copy_watch copies_;
  std::mt19937_64 moments_;  // when clients hurry
  tick_watch ticks_;
  std::chrono::nanoseconds settled_by_{};
  std::size_t actors_ = 0;  // of a cluster at rest
  bool under_faults_ = true;
  bool ends_ = true;
  std::deque<std::string> trace_;
  std::map<std::string, int> failed_;  // by checker
  trial_report report_;
};

}  // namespace

trial_report run_trial(const trial_options& what) {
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
