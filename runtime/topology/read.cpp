// Reads a file, parses it as TOML, and hands it to the readers of its sections.
#include "runtime/text.hpp"
#include "runtime/topology/file_reader.hpp"
#include "runtime/topology/regions_text.hpp"
#include "runtime/topology/shared_keys.hpp"

#include <algorithm>
#include <filesystem>

namespace dunlin::topology {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t file_bytes_max = 1u << 20;
constexpr std::size_t syntax_mistakes_max = 20;

void read_sections(const toml::table& root, draft& into, report& mistakes) {
  file_reader file{
      {&root, "", mistakes}, into, mistakes, fs::absolute(into.value.file).parent_path().string()};
  for (const auto& section : file_sections())
    section.read(file);
  file.root.finish();
  for (const auto& section : file_sections())
    if (section.check) section.check(into, mistakes);
}

bool plain_assignment(std::string_view line) {
  const auto equals = line.find('=');
  const auto first = line.find_first_not_of(" \t");
  return equals != line.npos && line[first] != '[' && line[first] != '#';
}

/// Blanks line `number` (from 1) of `text`; false if it is more than one broken `key = value`.
bool leave_out(std::string& text, std::uint32_t number) {
  std::size_t begin = 0;
  for (std::uint32_t n = 1; n < number; ++n) {
    begin = text.find('\n', begin);
    if (begin == text.npos) return false;
    ++begin;
  }
  const auto end = std::min(text.find('\n', begin), text.size());
  const auto line = std::string_view(text).substr(begin, end - begin);
  if (!plain_assignment(line)) return false;
  text.replace(begin, end - begin, std::string(end - begin, ' '));
  return true;
}

/// Parses; a line that is no TOML is noted and left out, so that the rest is still checked.
std::optional<toml::table> parse(std::string text, const std::string& path, draft& into,
                                 report& mistakes) {
  for (std::size_t i = 0; i < syntax_mistakes_max; ++i) {
    try {
      return toml::parse(text, path);
    } catch (const toml::parse_error& error) {
      const auto where = at(error.source());
      const auto torn_before = std::exchange(into.torn, true);
      const auto mendable = leave_out(text, where.line);
      // What follows a line that was left out may be its consequence: only the first is sure.
      if (mendable || !torn_before)
        mistakes.add(where, fmt::format("this is not valid TOML: {}", error.description()),
                     "see docs/reference/topology.md for the form of the file");
      if (!mendable) return {};
    }
  }
  return {};
}

}  // namespace

std::optional<std::vector<std::string>> files_of_regions(const std::string& text) {
  if (text.find("regions") == text.npos) return {};
  try {
    const auto root = toml::parse(text);
    const auto* list = root["regions"].as_array();
    if (root.size() != 1 || !list || !list->is_homogeneous(toml::node_type::string)) return {};
    std::vector<std::string> files;
    for (const auto& one : *list)
      files.push_back(one.as_string()->get());
    return files;
  } catch (const toml::parse_error&) {
    return {};
  }
}

std::optional<std::vector<std::string>> read_world_file(const std::string& path) {
  std::error_code error;
  if (!fs::is_regular_file(path, error)) return {};  // a pipe can be read only once
  const auto readable = plain_text::read_file(path, file_bytes_max);
  const auto folder = fs::path(path).parent_path();
  auto files = readable ? files_of_regions(*readable) : std::nullopt;
  if (files)
    for (auto& one : *files)
      one = (folder / with_home(folder, one)).lexically_normal().string();
  return files;
}

outcome read_text(const std::string& text, const std::string& path) {
  report mistakes{path};
  draft file;
  file.value.file = path;
  if (text.size() > file_bytes_max) {
    mistakes.add({}, "the file is larger than 1MiB", "is it a topology file?");
  } else if (const auto readable = plain_text::decoded(text); !readable) {
    mistakes.add({}, "the file is UTF-16, but truncated", "save it as UTF-8");
  } else if (files_of_regions(*readable)) {
    mistakes.add({}, "the file names regions, but this command works on one cluster",
                 "name one of the files that it lists");
  } else if (const auto root = parse(*readable, path, file, mistakes)) {
    if (root->contains("regions") && !root->contains("cluster")) {
      mistakes.add({}, "a file of regions has one key, with a list of topology files",
                   R"(write regions = ["east.toml", "west.toml"])");
    } else {
      read_sections(*root, file, mistakes);
      check_rules(file, mistakes);
      file.value.options.sections.edit<file_source>().text =
          std::make_shared<const std::string>(*readable);
    }
  }
  if (!mistakes.empty()) return {{}, mistakes.take()};
  keep_description(mistakes.values, file.value.options);
  for (auto& node : file.nodes)
    file.value.nodes.push_back(std::move(node.value));
  return {std::move(file.value), {}};
}

known_keys list_known_keys() {
  known_keys all;
  report ignored{""};
  ignored.keys = &all;
  draft file;
  file.value.file = "keys.toml";
  std::string samples;
  for (const auto& section : file_sections())
    samples.append(section.sample).append("\n");
  read_sections(toml::parse(samples), file, ignored);
  return all;
}

known_keys list_cluster_keys() {
  const auto known = list_known_keys();
  auto all = known;
  std::erase_if(all, [&](const auto& one) {
    const auto table = one.first.substr(0, one.first.find('.'));
    return is_node_key(one.first) || (table != "cluster" && known.contains(table + ".name"));
  });
  return all;
}

outcome read_file(const std::string& path) {
  std::error_code error;
  if (const auto text = plain_text::all_bytes_of(path)) return read_text(*text, path);
  const auto reason = fs::is_directory(path, error) ? "it is a folder"
                      : fs::exists(path, error)     ? "it is empty or may not be read"
                                                    : "no such file";
  report mistakes{path};
  mistakes.add({}, fmt::format("cannot read the topology file: {}", reason),
               "name a TOML file such as tools/topologies/laptop.toml");
  return {{}, mistakes.take()};
}

}  // namespace dunlin::topology
