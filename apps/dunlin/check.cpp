#include "apps/assembly/cluster_files.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/regions.hpp"
#include "runtime/topology/doubts.hpp"
#include "runtime/topology/healing.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

static void recommend_healing(const topology::cluster& of, const std::string& file) {
  const auto lines = of.options.sections.get<topology::healing_keys>().recommendations();
  const auto founded = founding_release(of);
  if (lines.empty() || founded.value_or(0) >= topology::release_of_healing_defaults) return;
  std::cerr << fmt::format(
      "{}: {}; recommended: {} (see production.md)\n", file,
      founded ? "warning: this cluster was founded before release 18, so some self-healing is off"
              : "note: these settings are off in a cluster that was founded before release 18, "
                "and are the defaults of a newer one",
      fmt::join(lines, ", "));
}

static int check(const std::string& file) {
  const auto cluster = load(file);
  if (!cluster || !fits_data(*cluster)) return called_wrongly;
  for (const auto& sentence : topology::doubts(*cluster))
    std::cerr << file << ": warning: " << sentence << "\n";
  recommend_healing(*cluster, file);
  const auto& to = cluster->options;
  if (const auto trouble = assembly::certificate_warning(*cluster))
    std::cerr << file << ": warning: " << *trouble << "\n";
  std::cout << fmt::format(
      "{}: cluster '{}', {} {}, root + {} partitions x {}, {} replica sets x {}, write quorum {}\n",
      file, to.name, cluster->nodes.size(), cluster->nodes.size() == 1 ? "node" : "nodes",
      to.partitions, to.partition_replicas, to.replica_sets, to.object_replicas, to.write_quorum);
  return done;
}

static int check_all(const std::string& file) {
  const auto code = for_each_region(file, check);
  const auto files = topology::read_world_file(file);
  return code == done && files && load_regions(*files).empty() ? called_wrongly : code;
}

void add_check(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand(
      "check", "Check a topology file. Each mistake is shown with its line and a correction.");
  auto file = optional_file(*command);
  command->callback([&chosen, file] { chosen = [file] { return check_all(*file); }; });
}

}  // namespace dunlin::commands
