#include "tests/trials/classes/class_world.hpp"

#include <fmt/ranges.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;

std::string class_world::node_table(const std::string& name, const std::string& roles, int number) {
  return fmt::format(
      "[[node]]\nname = '{0}'\nroles = [{1}]\ncontrol = '127.0.0.1:7{2:02}1'\nbulk = "
      "'127.0.0.1:7{2:02}2'\nadmin = '127.0.0.1:7{2:02}3'\n",
      name, roles, number);
}

static knobs knobs_of(const class_layout& layout) {
  knobs made;
  made.topology = fmt::format(
      "[cluster]\nname = 'classes'\n{}\n[metadata]\npartitions = 1\nreplicas = "
      "1\n[objects]\nreplica_sets = 6\npage_bytes = '64KiB'\n{}\n",
      layout.cluster_keys, layout.object_keys);
  made.topology += class_world::node_table("a1", "'database', 'access'", 0) +
                   "s3 = '127.0.0.1:7000'\nnfs = '127.0.0.1:7009'\n";
  for (int number = 0; const auto rack : layout.racks) {
    ++number;
    made.topology += class_world::node_table(fmt::format("s{}", number), "'storage'", number) +
                     fmt::format("rack = 'r{}'\n", rack);
  }
  made.topology += layout.more;
  made.tuning = {.collect_interval = 1s,
                 .garbage_grace = 3s,
                 .sweep_interval = 4s,
                 .orphan_age = 12s,
                 .survey_interval = 1s};
  return made;
}

class_world::class_world(std::uint64_t seed, const class_layout& layout)
    : cluster(seed, knobs_of(layout)), random_(seed) {
  cluster.start_all();
  if (!cluster.wait_until_ready(30s) || cluster.call("a1", "PUT", "/data").status != 200)
    throw std::runtime_error("the cluster does not start");
}

classes::ClassReport class_world::order(const classes::ClassOrder& what) {
  auto report = order_class(cluster, what);
  if (!report.refusal().empty()) throw std::runtime_error(report.refusal());
  return report;
}

void class_world::use(const classes::ClassOrder& adding) {
  order(adding);
  order(moving_to("data", adding.name()));
  cluster.time().run_for(1s);
  await_recoded();
}

void class_world::await(const std::string& what, const std::function<bool()>& holds) {
  for (const auto end = cluster.time().now() + 120s; !holds(); cluster.time().run_for(100ms))
    if (cluster.time().now() >= end)
      throw std::runtime_error("waited in vain for " + what + "; troubles: " + troubles());
}

void class_world::await_recoded(const std::string& bucket) {
  await("the recoder", [&] { return bytes_to_recode(cluster, bucket) == 0; });
}

std::string class_world::random_bytes(std::size_t size) {
  std::string bytes(size, '\0');
  std::ranges::generate(bytes, [this] { return static_cast<char>(random_()); });
  return bytes;
}

void class_world::put(const std::string& key, std::size_t size, std::vector<http::header> headers) {
  const auto answer = cluster.call("a1", "PUT", "/data/" + key, "",
                                   written[key] = random_bytes(size), std::move(headers));
  if (answer.status != 200)
    throw std::runtime_error(fmt::format("PUT {} answers {}: {}", key, answer.status, answer.body));
}

std::vector<std::string> class_world::unreadable() {
  std::vector<std::string> wrong;
  for (const auto& [key, bytes] : written)
    if (const auto answer = cluster.call("a1", "GET", "/data/" + key); answer.body != bytes)
      wrong.push_back(fmt::format("GET {} answers {} without its bytes", key, answer.status));
  return wrong;
}

std::string class_world::troubles() {
  std::string text;
  for (const auto& name : cluster.nodes())
    if (cluster.runs(name))
      text += fmt::format("{}", fmt::join(cluster.status(name).troubles(), "; "));
  return text;
}

}  // namespace dunlin::testkit
