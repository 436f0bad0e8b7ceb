#include "tests/trials/rest_checks.hpp"

#include "runtime/topology/healing.hpp"
#include "tests/trials/brake_check.hpp"
#include "tests/trials/growth_workload.hpp"
#include "tests/trials/layout_check.hpp"
#include "tests/trials/line_checks.hpp"
#include "tests/trials/page_ledger.hpp"
#include "tests/trials/quiet_checks.hpp"

#include <caf/actor_registry.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t brakes_every = 4;  // of so many seeds that collect soon: four hundred PUTs
/// For all that mends itself after the faults, together: copies of pages, replicas that lag, moves.
constexpr auto time_to_settle = 70s;
/// Leaders write entries of their own, so replicas are equal only from time to time.
constexpr auto time_to_agree = 10s;

}  // namespace

bool collects_soon(const virtual_cluster& cluster) {
  const auto& tuning = cluster.shape().tuning;
  return tuning.collect_interval <= 3s && tuning.garbage_grace <= 8s &&
         tuning.sweep_interval <= 20s && tuning.orphan_age <= 15s &&
         cluster.topology().options.replica_sets <= 16;
}

rest_checks::rest_checks(virtual_cluster& cluster, findings& found, harm done)
    : cluster_(cluster),
      found_(found),
      harm_(done),
      settled_by_(cluster.time().now() + time_to_settle) {}

std::chrono::seconds rest_checks::left_to_settle() const {
  return std::max(0s,
                  std::chrono::floor<std::chrono::seconds>(settled_by_ - cluster_.time().now()));
}

void rest_checks::settle(const std::function<bool()>& is_settled) {
  cluster_.time().driver().run_until(is_settled, left_to_settle(), 2s);
}

void rest_checks::check_streams() {
  if (!cluster_.clients()) return;
  found_.add_all("asked twice", cluster_.asked().mistakes());
  if (const auto garbled = cluster_.clients()->counts().garbled; garbled > 0)
    found_.add("garbled", fmt::format("{} answers that are not HTTP", garbled));
  check_lines();
  // Sessions go when they are told, and the entries let them.
  cluster_.clients()->leave();
  cluster_.time().run_for(1s);
  for (const auto& name : cluster_.access_nodes())
    if (const auto left = cluster_.connections(name); left > 0)
      found_.add("leaks", fmt::format("{} has {} connections of nobody", name, left));
  for (const auto& name : cluster_.nodes())
    if (const auto left = cluster_.lines(name); left > 0)
      found_.add("leaks", fmt::format("{} has {} lines of nobody", name, left));
}

void rest_checks::check_lines() {
  settle([this] { return stray_lines(cluster_).empty() && open_moves(cluster_).empty(); });
  found_.add_all("leaks", stray_lines(cluster_));
  found_.add_all("moves", open_moves(cluster_));
}

/// A split may begin by itself at any time, and the map names its partition before it has replicas.
static void await_replicas(virtual_cluster& cluster) {
  const auto has_state = [&](partition_id id) {
    return cluster.state(cluster.partition_nodes(id).front(), id) != nullptr;
  };
  const auto all_have = [&] { return std::ranges::all_of(cluster.bucket_partitions(), has_state); };
  if (!all_have()) cluster.time().run_until(all_have, 5s);
}

void rest_checks::check_copies() {
  for (const auto& name : cluster_.nodes())
    if (!cluster_.runs(name)) found_.add("progress", name + " is down though the faults are over");
  if (cluster_.open_requests() > 0)
    found_.add("in flight",
               fmt::format("{} requests are without an answer", cluster_.open_requests()));
  settle([this] {
    return check_pages(cluster_, whole_copies(), harm_.bits_flipped).empty() &&
           stray_buckets().empty();
  });
  found_.add_all("replicas", check_states(cluster_, left_to_settle() + time_to_agree));
  await_replicas(cluster_);
  found_.add_all("pages", check_pages(cluster_, whole_copies(), harm_.bits_flipped));
  found_.add_all("raft", cluster_.violations());
}

void rest_checks::check_nodes() {
  found_.add_all("buckets", stray_buckets());
  check_log_bytes();
  found_.add_all("ends", cluster_.own_ends());
  check_error_lines();
}

/// That every object is whole in the end is asked all the same.
void rest_checks::check_error_lines() {
  for (const auto& line : cluster_.error_lines()) {
    const auto has = [&](const char* text) { return line.find(text) != std::string::npos; };
    if (harm_.may_lack_good_copies && has("partition.body_lost")) continue;
    found_.add("error lines", line);
  }
}

/// Of each page at least. Damage on the one unlucky node is found when it is read.
std::uint32_t rest_checks::whole_copies() const {
  if (grows(cluster_)) return (growth_workload::copies / 2) + 1;
  const auto& options = cluster_.topology().options;
  return std::min(options.write_quorum, options.object_replicas - (harm_.bits_flipped ? 1 : 0));
}

std::vector<std::string> rest_checks::stray_buckets() {
  std::vector<std::string> found;
  const auto root = any_rows(0);
  for (const auto id : cluster_.bucket_partitions())
    if (const auto rows = any_rows(id); root && rows)
      for (auto& text : check_buckets(*root, *rows))
        found.push_back(std::move(text));
  return found;
}

std::optional<partition_rows> rest_checks::any_rows(partition_id id) {
  for (const auto& name : cluster_.partition_nodes(id))
    if (const auto state = cluster_.state(name, id)) return served_rows(*state);
  found_.add("progress", fmt::format("partition {} has no replica that runs", id));
  return std::nullopt;
}

void rest_checks::check_log_bytes() {
  for (const auto& name : cluster_.nodes()) {
    std::uint64_t bytes = 0;
    for (const auto& [path, size] : cluster_.disk(name).durable_files("wal"))
      bytes += size;
    if (bytes > cluster_.topology().options.wal_bytes_max)
      found_.add("bounds", fmt::format("the log of {} has {} bytes", name, bytes));
  }
}

void rest_checks::check_actors(std::size_t at_first) {
  auto& time = cluster_.time();
  const auto running = [&] { return time.system().registry().running(); };
  const auto nodes = cluster_.nodes().size();
  // Each node makes a stub of a remote role when it first needs it.
  auto stubs = nodes * (nodes - 1) * (cluster_.topology().options.partitions + 4) + nodes;
  if (cluster_.shape().reshaped) stubs += actors_of_growth(cluster_, at_first);
  constexpr std::size_t of_a_replica = 4;
  if (grows(cluster_))
    stubs += cluster_.partitions().size() * (growth_workload::copies - 1) * of_a_replica;
  if (!time.run_until([&] { return running() <= at_first + stubs; }, 120s))
    found_.add("in flight", fmt::format("{} actors run, {} at first", running(), at_first));
}

void rest_checks::check_collection(std::chrono::milliseconds clock_lead) {
  const auto& tuning = cluster_.shape().tuning;
  // Rounds that failed put the next one off by up to sixteen times; a sweep takes a second a set.
  found_.add_all("leaks", check_collected(cluster_, clock_lead + 20 * tuning.sweep_interval + 60s));
  await_replicas(cluster_);
  found_.add_all("pages after collection",
                 check_pages(cluster_, whole_copies(), harm_.bits_flipped));
  if (tries_brake(cluster_)) found_.add_all("brake", check_brake(cluster_, "mix"));
}

bool tries_brake(virtual_cluster& cluster) {
  // Brakes are by partition: one that splits by itself would leave too few objects in each.
  const auto splits = cluster.topology().options.sections.get<topology::healing_keys>();
  return collects_soon(cluster) && cluster.seed() % brakes_every == 0 &&
         splits.split_bytes.value_or(0) + splits.split_rate.value_or(0) == 0;
}

}  // namespace dunlin::testkit
