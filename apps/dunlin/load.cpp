#include "apps/dunlin/load.hpp"

#include "apps/assembly/cluster_files.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/kept_layout.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/poll.hpp"
#include "apps/dunlin/served_folder.hpp"
#include "apps/dunlin/spellings.hpp"
#include "messages/operators/rules.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/http/client.hpp"
#include "runtime/policy/iso_time.hpp"
#include "runtime/shell_word.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>

namespace dunlin::commands {

std::shared_ptr<std::string> file_argument(CLI::App& subcommand) {
  auto file = std::make_shared<std::string>();
  subcommand
      .add_option("FILE", *file, "topology file, folder of `dunlin serve`, or URL of an admin port")
      ->transform([](const std::string& word) { return topology_file_in(respell_path(word)); });
  return file;
}

/// A copy of a served folder has the addresses and the token of its original, which would carry out
/// the commands that are meant for the copy.
static bool is_answered_by_another(const topology::cluster& of) {
  const auto folder = std::filesystem::path(of.file).parent_path();
  const auto& own = of.nodes.front();
  std::error_code error;
  if (of.file != served_topology(folder) ||
      !std::filesystem::exists(folder / "membership", error) ||
      !std::filesystem::exists(folder / own.name, error) || is_taken(folder))
    return false;
  const auto answer = http::send({own.admin.host, own.admin.port},
                                 {.target = "/health/ready", .timeout = std::chrono::seconds(1)});
  if (!answer || is_taken(folder)) return false;
  complain(fmt::format(
      "no `dunlin serve` runs on {}, and another node answers at its address {}. If this folder is "
      "a copy, serve it at another --address first",
      folder.string(), own.admin.text()));
  return true;
}

std::optional<std::int64_t> past_time(std::string text) {
  if (text.empty()) return 0;
  if (text.ends_with(" ago")) text.resize(text.rfind(' '));
  if (const auto ago = topology::parse_duration(text))
    return crypto::system_wall_clock().now_ms() - ago->count();
  return policy::parse_iso_time(text);
}

void expect_file(const std::string& file) {
  if (!is_url(file)) return;
  complain(
      "this command needs a topology file and no URL, because it works on the cluster's files or "
      "processes; run it on a machine of the cluster");
  throw reported_failure{called_wrongly};
}

std::optional<topology::cluster> load(const std::string& file) {
  std::error_code error;
  if (file == own_cluster_file() && !std::filesystem::exists(file, error)) {
    complain(
        "no FILE was given, and you have no default cluster on this machine yet; name a FILE, "
        "set DUNLIN_CLUSTER, or create one: dunlin up --detach");
    return {};
  }
  expect_file(file);
  if (std::filesystem::is_directory(file, error)) {
    complain(file +
             " is a folder without a node: name a topology file, or see the log of `dunlin serve`, "
             "which may still be waiting to join");
    return {};
  }
  auto outcome = topology::read_file(file);
  for (const auto& mistake : outcome.mistakes) {
    std::cerr << mistake.render() << "\n";
    record_error(mistake.render());
  }
  if (!outcome.read) {
    const auto count = outcome.mistakes.size();
    complain(fmt::format("{} {} in {}", count, count == 1 ? "mistake" : "mistakes", file));
    return {};
  }
  outcome.read->file = std::filesystem::absolute(file).lexically_normal().string();
  if (is_answered_by_another(*outcome.read)) return {};
  return std::move(outcome.read);
}

static bool is_overtaken(const topology::cluster& of, const assembly::layout& kept) {
  const auto token = assembly::read_token(of);
  if (!token) return false;
  return std::ranges::any_of(ask_nodes(of, *token, std::chrono::seconds{2}), [&](const auto& one) {
    return one.status && one.status->roster().epoch() > kept.epoch();
  });
}

bool fits_data(const topology::cluster& of, const node_id& only) {
  std::vector<std::string> told;
  const auto tell = [&](std::vector<std::string> sentences) {
    for (auto& sentence : sentences)
      if (std::find(told.begin(), told.end(), sentence) == told.end())
        told.push_back(std::move(sentence));
  };
  for (const auto& node : of.nodes)
    if (const auto kept = kept_layout(node); kept && (only.empty() || node.name == only))
      tell(assembly::disagreements(of, *kept));
  const auto newest = newest_kept_layout(of);
  // A node that was away knows of holders that have left since; those that run know better.
  if (newest && !assembly::omissions(of, *newest).empty() && !is_overtaken(of, *newest))
    tell(assembly::omissions(of, *newest));
  if (told.empty()) return true;
  for (const auto& sentence : told)
    std::cerr << of.file << ": " << sentence << "\n";
  complain(
      "the file does not fit the data that is stored, and nothing was started. You may change "
      "addresses, racks and settings, and add nodes. To remove a node that holds data, run `dunlin "
      "node remove` while the cluster runs");
  return false;
}

std::shared_ptr<std::string> node_option(CLI::App& subcommand) {
  auto name = std::make_shared<std::string>();
  subcommand.add_option("--node", *name, "only this node (default: all)");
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
  if (const auto* given = std::getenv("DUNLIN_TOKEN"); given && *given)
    return std::string(plain_text::trimmed(given));
  auto token = assembly::read_token(of);
  if (token) return std::move(*token);
  const auto path = assembly::token_file(of);
  complain(token.error() == ec::not_found
               ? fmt::format("{} is not there: the cluster was never up; run: dunlin up {}", path,
                             shell_word(file))
               : fmt::format("cannot read the admin token {}: {}", path,
                             token.error() == ec::damaged ? "it must hold the token on one line"
                                                          : to_string(token.error())));
  return {};
}

bool expect_shared_token(const std::string& token) {
  if (!operators::is_personal_token(token)) return true;
  complain("this command needs the admin token, but DUNLIN_TOKEN holds a personal token");
  return false;
}

void expect_confirmation(const topology::cluster& of, std::string_view consequence) {
  expect_typed(
      fmt::format("{}Type the cluster's name, {}, to go on: ", consequence, of.options.name),
      of.options.name);
}

void expect_typed(std::string_view question, std::string_view name) {
  std::cout << question << std::flush;
  if (std::string typed; !std::getline(std::cin, typed) || plain_text::trimmed(typed) != name)
    throw reported_failure{
        complain("not confirmed, so nothing was changed; scripts confirm with --yes")};
}

bool make_bundles(const topology::cluster& of) {
  if (const auto token = assembly::read_token(of))
    drop_founding_marks(of, ask_nodes(of, *token, std::chrono::seconds{2}));
  crypto::system_random random;
  const auto outcome = assembly::init_cluster(of, random);
  for (const auto& path : outcome.made)
    std::cout << "made " << path << "\n";
  if (!outcome.error.empty()) complain(outcome.error);
  return outcome.error.empty();
}

int complain(std::string_view sentence) {
  std::cerr << "dunlin: " << sentence << "\n";
  record_error(sentence);
  return failed;
}

}  // namespace dunlin::commands
