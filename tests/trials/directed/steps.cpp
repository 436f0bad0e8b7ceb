#include "tests/trials/directed/steps.hpp"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

namespace dunlin::testkit::directed {

using namespace std::chrono_literals;

knobs small_cluster() {
  knobs shape;
  shape.topology = fmt::format(
      "[cluster]\nname = \"directed\"\nfolder = \"/virtual\"\n[metadata]\npartitions = 1\n"
      "[objects]\nreplica_sets = 2\nreplicas = 2\nwrite_quorum = 1\npage_bytes = {}\n"
      "small_bytes = 256\n"
      "[cache.object]\nmode = \"bounded\"\nstaleness_max = \"2s\"\nvalues = false\n",
      page_bytes);
  auto port = 7000;
  for (const auto& [role, count] :
       {std::pair{"database", 4}, {"storage", 3}, {"access", 2}, {"queue", 1}})
    for (auto number = 1; number <= count; ++number) {
      shape.topology += fmt::format(
          "[[node]]\nname = \"{0}{1}\"\nrack = \"r{1}\"\nroles = [\"{2}\"]\n", *role, number, role);
      for (const std::string key : {"control", "bulk", "admin", "s3"})
        if (key != "s3" || *role == 'a')
          shape.topology += fmt::format("{} = \"127.0.0.1:{}\"\n", key, ++port);
      if (*role == 's')
        shape.topology += fmt::format(
            "disks = [{{ folder = \"/virtual/s{0}\" }}, {{ folder = \"/s{0}/a\" }}]\n", number);
    }
  auto& tuning = shape.tuning;
  tuning.garbage_grace = tuning.sweep_interval = tuning.orphan_age = 1s;
  tuning.survey_interval = tuning.collect_interval = 1s;
  return shape;
}

void require(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error{"a directed trial could not " + what};
}

void put(virtual_cluster& cluster, const node_id& through, const std::string& path,
         const std::string& body) {
  require(cluster.call(through, "PUT", path, "", body).status == 200, "write " + path);
}

v1::CommandReply execute(virtual_cluster& cluster, partition_id partition, v1::Command command) {
  const auto said = std::make_shared<std::optional<result<v1::CommandReply>>>();
  const auto what = "run " + command.ShortDebugString();
  cluster.execute("a1", partition, std::move(command),
                  [said](const auto& reply) { *said = reply; });
  cluster.time().run_until([&] { return said->has_value(); }, 30s);
  auto reply = said->value_or(ec::unavailable);
  require(reply.has_value(), what);
  return *std::move(reply);
}

void insist_on(virtual_cluster& cluster, const v1::LayoutOrder& order) {
  auto report = cluster.order("a2", order);
  for (auto tries = 0; report.for_now() && tries < 20; ++tries) {
    cluster.time().run_for(500ms);
    report = cluster.order("a2", order);
  }
  require(report.refusal().empty(), "give its order: " + report.refusal());
}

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

}  // namespace dunlin::testkit::directed
