// dunlin-scale: what each node of a simulated cluster sends at rest, for a write, and after a rack
// has failed. It runs the real actors, and prints one JSON object. docs/performance.md.
#include "apps/testkit/virtual_cluster.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <stdexcept>

namespace {

using namespace dunlin;
using namespace std::chrono_literals;
namespace json = boost::json;

constexpr std::size_t rack_nodes_max = 20, write_count = 100;
constexpr std::size_t object_bytes = 32U << 10U;

node_id name_of(std::size_t number) { return fmt::format("n{:04}", number); }

std::size_t rack_size(std::size_t nodes) {
  return std::clamp<std::size_t>(nodes / 5, 1, rack_nodes_max);
}

struct cluster_shape {
  std::size_t nodes = 10;
  std::size_t queues = 3;          ///< the first racks have one each
  std::size_t database_every = 1;  ///< one of so many nodes in a rack stores rows
  unsigned news_ms = 250;
};

/// Every node stores pages and serves S3. There is a replica set and a partition for each node.
std::string topology_of(const cluster_shape& shape) {
  const auto nodes = shape.nodes;
  auto text = fmt::format(
      "[cluster]\nname = 'scale'\nfolder = '/virtual'\n[metadata]\npartitions = {0}\n"
      "[objects]\nreplica_sets = {0}\n[queue]\nnews_interval = '{1}ms'\n",
      nodes, shape.news_ms);
  for (std::size_t i = 0; i < nodes; ++i) {
    const auto rack = i / rack_size(nodes);
    const auto place = i % rack_size(nodes);
    text += fmt::format(
        "[[node]]\nname = '{0}'\nrack = 'r{1}'\nroles = [{4}'storage', 'access'{2}]\n"
        "control = '{3}:1'\nbulk = '{3}:2'\nadmin = '{3}:3'\ns3 = '{3}:4'\n",
        name_of(i), rack, rack < shape.queues && place == 0 ? ", 'queue'" : "",
        fmt::format("127.0.{}.{}", i / 250, i % 250 + 1),
        place % shape.database_every == 0 ? "'database', " : "");
  }
  return text;
}

struct amount {
  double messages = 0, bytes = 0;
  void add(std::size_t size) {
    ++messages;
    bytes += static_cast<double>(size);
  }
};

/// Counts what nodes send. Each envelope of a frame is one message.
struct tally {
  std::map<node_id, amount> by_node;
  std::map<std::string, amount> by_kind;
  std::map<std::string, amount> of_first;  ///< by kind; that node has a queue

  void add(const node_id& from, const std::string& kind, std::size_t bytes) {
    by_node[from].add(bytes);
    by_kind[kind].add(bytes);
    static const auto first = name_of(0);
    if (from == first) of_first[kind].add(bytes);
  }

  void add_frame(const node_id& from, std::size_t bytes, const buffer& frame) {
    v1::LinkFrame words;
    if (!frame) return add(from, "pages", bytes);
    if (!words.ParseFromString(*frame) || !words.has_envelope()) return add(from, "link", bytes);
    const auto add_envelope = [&](const v1::Envelope& one) {
      add(from, one.message().empty() ? "failure" : one.message(), one.ByteSizeLong());
    };
    add_envelope(words.envelope());
    std::ranges::for_each(words.more(), add_envelope);
  }

  /// All figures are divided by `units`: seconds or writes.
  json::object report(std::size_t nodes, double units) const {
    amount sum, most;
    for (const auto& [name, one] : by_node) {
      sum = {sum.messages + one.messages, sum.bytes + one.bytes};
      most = {std::max(most.messages, one.messages), std::max(most.bytes, one.bytes)};
    }
    const auto shown = [](const amount& of, double by) {
      return json::object{{"messages", of.messages / by}, {"bytes", of.bytes / by}};
    };
    const auto node_units = units * static_cast<double>(nodes);
    json::object kinds;
    for (const auto& [kind, one] : by_kind)
      kinds[kind] = shown(one, node_units);
    json::object queue_kinds;
    for (const auto& [kind, one] : of_first)
      queue_kinds[kind] = shown(one, units);
    return {{"mean", shown(sum, node_units)},
            {"busiest", shown(most, units)},
            {"kinds", kinds},
            {"kinds_of_a_queue", queue_kinds}};
  }
};

void expect(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error(what);
}

testkit::knobs knobs_of(const cluster_shape& wanted) {
  testkit::knobs shape;
  shape.topology = topology_of(wanted);
  // The root partition's first entry holds the whole map.
  shape.wal_segment_bytes = wanted.nodes > 200 ? 4U << 20U : 1U << 20U;
  shape.wal_bytes_max = 64U << 20U;
  return shape;
}

class experiment {
public:
  experiment(const cluster_shape& shape, std::uint64_t seed)
      : nodes_{shape.nodes}, cluster_{seed, knobs_of(shape)} {
    cluster_.network().set_meter(
        [this](const node_id& from, std::size_t bytes, const buffer& frame) {
          if (counts_) counts_->add_frame(from, bytes, frame);
        });
  }

  void form(std::chrono::seconds settling) {
    cluster_.start_all();
    tell_progress("the nodes have started");
    expect(cluster_.wait_until_ready(60s), "the cluster did not become ready");
    tell_progress("the cluster is ready");
    expect(cluster_.call(name_of(0), "PUT", "/bucket").status == 200, "no bucket was made");
    cluster_.time().run_for(settling);
    tell_progress("the cluster has settled");
  }

  json::object at_rest(std::chrono::seconds span) {
    auto report = count(span, [] {}).report(nodes_, static_cast<double>(span.count()));
    report["links"] =
        2.0 * static_cast<double>(cluster_.network().open_wires()) / static_cast<double>(nodes_);
    return report;
  }

  /// The writes come through different nodes, and far enough apart that no queue merges them.
  json::object writes(std::chrono::seconds span) {
    const auto write_all = [&] {
      for (std::size_t i = 0; i < write_count; ++i) {
        put(name_of(i * 7919 % nodes_), fmt::format("/bucket/{}", i));
        cluster_.time().run_for(std::chrono::milliseconds(span) / (2 * write_count));
      }
    };
    auto report = count(span, write_all).report(nodes_, static_cast<double>(span.count()));
    report["writes"] = write_count;
    return report;
  }

  /// The last rack loses its power.
  json::object rack_failure(std::chrono::seconds span) {
    const auto first = nodes_ - rack_size(nodes_);
    std::chrono::duration<double> noticed{};
    const auto fail = [&] {
      const auto began = cluster_.time().now();
      for (auto i = first; i < nodes_; ++i)
        cluster_.crash(name_of(i), true);
      while (unreachable_from(name_of(0)) < nodes_ - first) {
        expect(cluster_.time().now() - began < span, "the failure was not noticed");
        cluster_.time().run_for(250ms);
      }
      noticed = cluster_.time().now() - began;
    };
    auto report = count(span, fail).report(first, static_cast<double>(span.count()));
    report["noticed_s"] = noticed.count();
    put(name_of(0), "/bucket/after");
    expect(cluster_.violations().empty(), "an invariant of Raft was violated");
    return report;
  }

private:
  /// A large cluster takes many minutes.
  void tell_progress(std::string_view what) {
    fmt::print(stderr, "{} CPU s, {} virtual s, {} connections: {}\n",
               std::clock() / CLOCKS_PER_SEC, (cluster_.time().now() - began_) / 1s,
               cluster_.network().open_wires(), what);
  }

  template <class Act>
  tally count(std::chrono::seconds span, Act act) {
    const auto end = cluster_.time().now() + span;
    counts_.emplace();
    act();
    expect(cluster_.time().now() <= end, "a step took longer than its time");
    cluster_.time().run_for(end - cluster_.time().now());
    tell_progress("a step has been counted");
    return *std::exchange(counts_, std::nullopt);
  }

  void put(const node_id& through, const std::string& path) {
    const auto said = cluster_.call(through, "PUT", path, {}, std::string(object_bytes, 'x'));
    expect(said.status == 200, fmt::format("PUT {} got {}", path, said.status));
  }

  std::size_t unreachable_from(const node_id& name) {
    const auto status = cluster_.status(name);
    return static_cast<std::size_t>(
        std::ranges::count_if(status.peers(), [](const auto& one) { return !one.connected(); }));
  }

  std::size_t nodes_;
  std::optional<tally> counts_;
  testkit::virtual_cluster cluster_;
  std::chrono::nanoseconds began_ = cluster_.time().now();
};

}  // namespace

int main(int argc, char** argv) try {
  CLI::App app{"Counts what the nodes of a simulated cluster send."};
  cluster_shape shape;
  std::uint64_t seed = 1;
  unsigned seconds = 20, settling = 45;
  app.add_option("--nodes", shape.nodes, "the size of the cluster")->check(CLI::Range(5, 1024));
  app.add_option("--queues", shape.queues, "racks that have a queue")->check(CLI::Range(1, 5));
  app.add_option("--database-every", shape.database_every, "one of so many nodes stores rows")
      ->check(CLI::Range(1, 20));
  app.add_option("--news-ms", shape.news_ms, "queue.news_interval")->check(CLI::Range(50, 500));
  app.add_option("--seed", seed, "the seed of the simulation");
  app.add_option("--seconds", seconds, "virtual seconds of each step")->check(CLI::Range(20, 3600));
  app.add_option("--settling", settling, "virtual seconds before the first step");
  CLI11_PARSE(app, argc, argv);
  const std::chrono::seconds span{seconds};
  experiment run{shape, seed};
  run.form(std::chrono::seconds{settling});
  json::object report{{"nodes", shape.nodes}, {"seconds", seconds}};
  report["rest"] = run.at_rest(span);
  report["writes"] = run.writes(span);
  report["rack"] = run.rack_failure(span);
  fmt::print("{}\n", json::serialize(report));
  // Ending a thousand nodes in order takes long, and proves nothing here.
  std::_Exit(std::fflush(stdout) == 0 ? 0 : 1);
} catch (const std::exception& why) {
  (void)std::fprintf(stderr, "dunlin-scale: %s\n", why.what());
  return 1;
}
