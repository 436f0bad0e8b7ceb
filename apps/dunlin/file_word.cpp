#include "apps/dunlin/file_word.hpp"

#include "apps/dunlin/own_cluster.hpp"
#include "runtime/topology/known_keys.hpp"
#include "runtime/topology/spelling.hpp"
#include "runtime/topology/topology.hpp"
#include "runtime/topology/values.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <filesystem>

namespace dunlin::commands {

namespace {

std::vector<const CLI::Option*> positionals_of(const CLI::App& command) {
  return command.get_options([](const CLI::Option* one) { return one->get_positional(); });
}

bool has_file(const CLI::App& command) {
  const auto all = positionals_of(command);
  return !all.empty() && all.front()->get_name(true) == "FILE";
}

bool takes_disks(const CLI::App& command) {
  return positionals_of(command).back()->get_name(true) == "DISK";
}

/// Says whether there are too many words for the arguments after FILE.
bool needs_file(const CLI::App& command, std::size_t count) {
  const auto all = positionals_of(command);
  return count >= all.size() && all.back()->get_items_expected_max() == 1;
}

/// Says whether the required arguments are all there even if the first word is FILE.
bool has_room_for_file(const CLI::App& command, std::size_t count) {
  const auto all = positionals_of(command);
  return std::cmp_greater(
      count, std::count_if(all.begin() + 1, all.end(), std::mem_fn(&CLI::Option::get_required)));
}

/// A setting such as load.history=1m is no path either.
bool is_plain_word(const std::string& word) {
  return word.find('=') != word.npos || word.find_first_of("./\\~") == word.npos;
}

/// Says whether the word begins like a key of the settings, as user.ann does.
bool is_settings_key(const std::string& word) {
  const auto table = word.substr(0, word.find('.')) + ".";
  const auto known = topology::list_known_keys();
  const auto next = known.lower_bound(table);
  return next != known.end() && next->first.starts_with(table);
}

bool is_topology(const std::string& path) {
  std::error_code error;
  const auto file = topology_file_in(path);
  return std::filesystem::is_regular_file(file, error) &&
         (topology::read_file(file).read || topology::read_world_file(file));
}

/// "prod.toml", "prod.tmol" and "prod,toml" all do.
bool ends_like_toml(const std::string& word) {
  const auto lower = CLI::detail::to_lower(word);
  const auto dot = lower.rfind('.');
  return lower.ends_with("toml") ||
         (dot != lower.npos && topology::edit_distance(lower.substr(dot + 1), "toml") <= 1);
}

/// Says whether a topology in the working folder has almost this name, apart from its extension.
bool resembles_a_topology(const std::string& word) {
  const auto is_near = [&](const std::string& name) {
    return topology::edit_distance(word, name) <= (name.size() > 4 ? 2U : 1U);
  };
  std::error_code error;
  for (std::filesystem::directory_iterator at{".", error}; !error && at != decltype(at){};
       at.increment(error))
    if ((is_near(at->path().filename()) || is_near(at->path().stem())) && is_topology(at->path()))
      return true;
  return false;
}

/// CLI11 must know that FILE is there: an option with many values leaves a word for each required
/// argument. `dunlin node` requires none, or CLI11 would take the name of a subcommand for FILE.
void require_files(CLI::App& app) {
  for (auto* command : commands_in(app))
    if (has_file(*command) &&
        std::ranges::any_of(positionals_of(*command), &CLI::Option::get_required))
      command->get_option("FILE")->required();
}

/// In `dunlin scrub data`, the word may be a bucket or the folder of `dunlin serve`.
void refuse_if_ambiguous(const CLI::App& command, const std::string& first, std::size_t count) {
  if (!needs_file(command, count) && has_room_for_file(command, count) && is_plain_word(first) &&
      !takes_disks(command) && topology_file_in(first) != first)
    throw CLI::ValidationError(
        first, "this may be a folder or a name; write ./" + first + ", or put FILE before it");
}

/// Sorts the words into commands and options. The first callback throws, so no other one runs.
void sort_words(CLI::App& app, const std::vector<std::string>& words) {
  auto* stop = app.add_flag_callback("--only-sort", [] { throw CLI::Success(); });
  std::vector reversed(words.rbegin(), words.rend());
  reversed.emplace_back("--only-sort");
  try {
    app.parse(reversed);
  } catch (const CLI::ParseError&) {  // the second pass reports a real mistake
  }
  app.remove_option(stop);
}

}  // namespace

std::vector<CLI::App*> commands_in(CLI::App& command) {
  std::vector all{&command};
  for (auto* child : command.get_subcommands({}))
    std::ranges::copy(commands_in(*child), std::back_inserter(all));
  return all;
}

void show_file_as_optional(CLI::App& app) {
  for (auto* command : commands_in(app))
    if (has_file(*command)) command->get_option("FILE")->required(false);
}

bool is_file_word(const CLI::App& command, const std::string& first, std::size_t count) {
  if (!has_file(command) || count == 0) return false;
  if (needs_file(command, count) || ends_like_toml(first) || first.empty()) return true;
  const auto path = topology::with_home(".", first);
  std::error_code error;
  if (command.get_name() == "unset" && is_settings_key(first)) return is_topology(path);
  // The cluster of `dunlin up` has no such disks.
  if (takes_disks(command))
    return is_topology(path) ||
           (count > 1 && default_cluster_files(true) == std::vector{own_cluster_file()});
  // The reading with FILE is the older one, so only a plain word changes it.
  if (has_room_for_file(command, count))
    return std::filesystem::is_regular_file(path, error) || !is_plain_word(first) ||
           resembles_a_topology(first);
  // With FILE an argument would be missing, so the word must clearly be a file.
  if (first.find('/') == first.npos)
    return std::filesystem::is_regular_file(path, error) && is_topology(path);
  const auto next = positionals_of(command)[1]->get_name(true);
  return is_topology(path) || (next != "ARCHIVE" && next != "SCENARIO" &&
                               std::string_view("/.~").find(first.front()) != first.npos);
}

void parse_with_default_file(CLI::App& app, std::vector<std::string> words) {
  require_files(app);
  sort_words(app, words);
  const auto* command = &app;
  auto after_names = words.begin();
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    after_names = std::find_if(after_names, words.end(),
                               [&](const auto& word) { return command->check_name(word); });
    if (after_names != words.end()) ++after_names;
  }
  std::vector<std::string> given;
  for (const auto* one : positionals_of(*command))
    std::ranges::copy(one->results(), std::back_inserter(given));
  const auto takes_file = has_file(*command) && command->get_help_ptr()->empty();
  if (takes_file && !given.empty()) refuse_if_ambiguous(*command, given.front(), given.size());
  if (takes_file && (given.empty() || !is_file_word(*command, given.front(), given.size()))) {
    // `up` starts a cluster, so it never means a `dunlin serve` that runs already.
    const auto files = default_cluster_files(command->get_name() != "up");
    if (files.size() > 1)
      throw CLI::ValidationError("FILE",
                                 "several `dunlin serve` are running; name one, or set "
                                 "DUNLIN_CLUSTER: " +
                                     CLI::detail::join(files, ", "));
    words.insert(after_names, files.front());
  }
  std::ranges::reverse(words);
  app.parse(words);
}

}  // namespace dunlin::commands
