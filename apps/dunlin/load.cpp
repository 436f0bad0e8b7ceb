#include "apps/dunlin/load.hpp"

#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/layout.hpp"
#include "apps/dunlin/own_cluster.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

namespace dunlin::commands {

std::shared_ptr<std::string> file_argument(CLI::App& subcommand) {
  auto file = std::make_shared<std::string>();
  subcommand.add_option("FILE", *file, "topology file of the cluster")->required();
  return file;
}

std::shared_ptr<std::string> optional_file(CLI::App& subcommand) {
  auto file = std::make_shared<std::string>(own_cluster_file());
  subcommand.add_option("FILE", *file,
                        "topology file of the cluster; without it: the cluster that `dunlin up` "
                        "makes on this machine, " +
                            *file);
  return file;
}

std::optional<topology::cluster> load(const std::string& file) {
  std::error_code error;
  if (file == own_cluster_file() && !std::filesystem::exists(file, error)) {
    complain(
        "no FILE is named, and there is no own cluster of yours on this machine yet; make one: "
        "dunlin up --detach");
    return {};
  }
  auto outcome = topology::read_file(file);
  for (const auto& mistake : outcome.mistakes)
    std::cerr << mistake.render() << "\n";
  if (!outcome.read) {
    const auto count = outcome.mistakes.size();
    std::cerr << fmt::format("dunlin: {} {} in {}\n", count, count == 1 ? "mistake" : "mistakes",
                             file);
    return {};
  }
  outcome.read->file = std::filesystem::absolute(file).lexically_normal().string();
  return std::move(outcome.read);
}

/// What the node's disk keeps; none: nothing yet, or it is on another machine.
static std::optional<assembly::layout> kept_layout(const topology::node& of) {
  std::ifstream in{of.folder + "/" + assembly::layout_file(), std::ios::binary};
  std::ostringstream bytes;
  if (!in || !(bytes << in.rdbuf())) return {};
  return assembly::parse_layout(bytes.str());
}

bool fits_data(const topology::cluster& of, const node_id& only) {
  std::vector<std::string> told;
  for (const auto& node : of.nodes) {
    const auto kept = only.empty() || node.name == only ? kept_layout(node) : std::nullopt;
    if (!kept) continue;
    for (auto& sentence : assembly::disagreements(of, *kept))
      if (std::find(told.begin(), told.end(), sentence) == told.end())
        told.push_back(std::move(sentence));
  }
  if (told.empty()) return true;
  for (const auto& sentence : told)
    std::cerr << of.file << ": " << sentence << "\n";
  complain(
      "the file does not fit the data that is stored, and nothing was started. What may change: "
      "addresses, racks, settings, and new nodes with any role but database");
  return false;
}

std::shared_ptr<std::string> node_option(CLI::App& subcommand) {
  auto name = std::make_shared<std::string>();
  subcommand.add_option("--node", *name, "only this node; all of them otherwise");
  return name;
}

std::optional<topology::cluster> narrowed(topology::cluster of, const std::string& name) {
  if (name.empty()) return of;
  const auto* found = of.find(name);
  if (!found) {
    complain(fmt::format("no node '{}' in {}", name, of.file));
    return {};
  }
  of.nodes = {topology::node(*found)};
  return of;
}

std::optional<std::string> load_token(const topology::cluster& of, const std::string& file) {
  if (const auto* given = std::getenv("DUNLIN_TOKEN"); given && *given) return given;
  auto token = assembly::read_token(of);
  if (token) return std::move(*token);
  const auto path = assembly::token_file(of);
  complain(
      token.error() == ec::not_found
          ? fmt::format("{} is not there: the cluster was never up; run: dunlin up {}", path, file)
          : fmt::format("cannot read the admin token {}: {}", path, to_string(token.error())));
  return {};
}

int complain(std::string_view sentence) {
  std::cerr << "dunlin: " << sentence << "\n";
  return failed;
}

}  // namespace dunlin::commands
