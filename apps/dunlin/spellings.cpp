#include "apps/dunlin/spellings.hpp"

#include "apps/dunlin/file_word.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <set>

namespace dunlin::commands {

namespace {

// Each returns a word that it cannot read as it is, and the argument's own check then refuses it.

/// A shell leaves the tilde in --key-file=~/key, in quotes and in the value of a variable.
std::string respell_path(const std::string& word) { return topology::with_home(".", word); }

std::string respell_file(const std::string& word) { return topology_file_in(respell_path(word)); }

template <class Unit>
std::string respell_time(const std::string& word) {
  const auto time = topology::parse_duration(word);
  return time && (*time % Unit(1)).count() == 0 ? std::to_string(*time / Unit(1)) : word;
}

std::string respell_fraction(const std::string& word) {
  const auto share = topology::parse_percentage(word);
  return share ? fmt::format("{}", *share) : word;
}

std::string respell_mebibytes(const std::string& word) {
  constexpr std::uint64_t mebibyte = 1U << 20U;
  const auto is_bare = word.find_first_not_of("0123456789") == word.npos;
  const auto bytes = is_bare ? std::nullopt : topology::parse_size(word);
  return bytes && *bytes % mebibyte == 0 ? std::to_string(*bytes / mebibyte) : word;
}

decltype(&respell_path) respelling_of(const CLI::Option& option) {
  static const std::set<std::string> paths{"ARCHIVE",  "FOLDER",     "FROM",    "SCENARIO",
                                           "TO",       "--recorded", "--proxy", "--certificate",
                                           "--socket", "--settings"};
  const auto name = option.get_name(option.get_positional());
  const auto& about = option.get_description();
  if (option.get_items_expected_max() == 0) return nullptr;
  if (name == "FILE") return respell_file;
  if (paths.contains(name) || name.ends_with("-file") || about.starts_with("PEM file"))
    return respell_path;
  if (about.starts_with("seconds ")) return respell_time<std::chrono::seconds>;
  if (name == "--days") return respell_time<std::chrono::days>;
  if (about.starts_with("fraction ")) return respell_fraction;
  return about.find(" sizes in MiB") != about.npos ? respell_mebibytes : nullptr;
}

}  // namespace

void accept_common_spellings(CLI::App& app) {
  for (auto* command : commands_in(app))
    for (auto* option : command->get_options())
      if (const auto respell = respelling_of(*option)) option->transform(respell);
}

}  // namespace dunlin::commands
