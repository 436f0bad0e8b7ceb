#include "runtime/topology/layers.hpp"

#include "runtime/topology/describe.hpp"
#include "runtime/topology/known_keys.hpp"
#include "runtime/topology/machine.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>
#include <boost/algorithm/string.hpp>

#include <algorithm>
#include <sstream>

namespace dunlin::topology {

namespace {

constexpr std::string_view variable_prefix = "DUNLIN_";

bool is_list_index(const std::string& part) {
  return !part.empty() && part.size() <= 2 && part.find_first_not_of("0123456789") == part.npos;
}

/// Returns what `key` holds, after replacing anything of another type.
template <class Container>
Container& container_at(toml::table& parent, const std::string& key) {
  if (parent.get_as<Container>(key) == nullptr) parent.insert_or_assign(key, Container{});
  return *parent.get_as<Container>(key);
}

void set_value(toml::table& into, const std::string& key, const std::string& text) {
  try {
    if (const auto parsed = toml::parse("value = " + text); parsed.size() == 1) {
      into.insert_or_assign(key, *parsed.get("value"));
      return;
    }
  } catch (const toml::parse_error&) {
    // Text needs no quotes.
  }
  into.insert_or_assign(key, text);
}

void assign_key(toml::table& root, const assignment& one) {
  std::vector<std::string> parts;
  boost::split(parts, one.key, [](char c) { return c == '.'; });
  auto* at = &root;
  std::size_t next = 0;
  for (; next + 1 < parts.size(); ++next) {
    if (next + 2 == parts.size() || !is_list_index(parts[next + 1])) {
      at = &container_at<toml::table>(*at, parts[next]);
      continue;
    }
    auto& list = container_at<toml::array>(*at, parts[next]);
    const auto index = std::stoul(parts[++next]);
    if (!list.is_array_of_tables()) list.clear();
    while (list.size() <= index)
      list.push_back(toml::table{});
    at = list.get_as<toml::table>(index);
  }
  set_value(*at, parts[next], one.value);
}

void merge_table(toml::table& below, const toml::table& above) {
  for (const auto& [key, value] : above)
    if (const auto* table = value.as_table())
      merge_table(container_at<toml::table>(below, std::string(key.str())), *table);
    else
      below.insert_or_assign(key, value);
}

toml::table table_of_peer(const node& peer) {
  toml::table made{{"name", peer.name}};
  for (const auto& [key, value] : described(peer))
    if (key == "weight" || key == "capacity")
      set_value(made, key, value);
    else if (key != "roles" && key != "labels")
      made.insert(key, value);
  for (const auto one : peer.roles)
    container_at<toml::array>(made, "roles").push_back(to_string(one));
  for (const auto& one : peer.labels)
    container_at<toml::array>(made, "labels").push_back(one);
  return made;
}

/// Returns the own node and those of its disks. A wrong address is reported for the own node.
std::vector<toml::table> own_tables(toml::table own, const std::vector<std::string>& disk_folders) {
  const auto name = own["name"].value_or(std::string());
  const auto admin = parse_endpoint(own["admin"].value_or(std::string()));
  if (disk_folders.empty() || !admin) return {own};
  own.insert("rack", name);
  std::vector<toml::table> all{own};
  auto port = admin->port;
  for (const auto& folder : disk_folders) {
    toml::table made{{"name", disk_node_name(name, all.size())}, {"folder", folder}};
    made.insert("roles", toml::array{"database", "storage"});
    for (const auto* key : {"rack", "zone", "labels", "bind"})
      if (const auto* value = own.get(key)) made.insert(key, *value);
    for (const auto* plane : {"control", "bulk", "admin"}) {
      const auto host = parse_endpoint(own[plane].value_or(std::string())).value_or(*admin).host;
      made.insert(plane, endpoint{host, ++port}.text());
    }
    all.push_back(std::move(made));
  }
  return all;
}

void list_nodes(toml::table& root, const layers& from) {
  const auto own = own_tables(container_at<toml::table>(root, "node"), from.disk_folders);
  toml::array all;
  for (const auto& one : own)
    all.push_back(one);
  for (const auto& one : from.peers)
    if (std::ranges::none_of(own, [&](const toml::table& table) {
          return table["name"] == one.name || table["control"] == one.control.text();
        }))
      all.push_back(table_of_peer(one));
  root.insert_or_assign("node", std::move(all));
}

/// Returns the innermost key that stands on the line, with a dot before each part.
std::optional<std::string> key_on_line(const toml::node& in, std::uint32_t line) {
  if (const auto* table = in.as_table()) {
    for (const auto& [key, value] : *table)
      if (const auto rest = key_on_line(value, line)) return fmt::format(".{}{}", key.str(), *rest);
  } else if (in.is_array_of_tables()) {
    for (std::size_t index = 0; index < in.as_array()->size(); ++index)
      if (const auto rest = key_on_line((*in.as_array())[index], line))
        return fmt::format(".{}{}", index, *rest);
    return {};
  }
  const auto last = in.is_table() ? in.source().begin.line : in.source().end.line;
  return in.source().begin.line <= line && line <= last ? std::optional<std::string>("")
                                                        : std::nullopt;
}

/// Returns ":LINE" of the key in the settings file, or of the innermost table there that holds it.
std::string line_in_settings(const layers& from, const std::string& key) {
  const auto file = toml::parse(from.settings);
  std::vector<std::string> parts;
  boost::split(parts, boost::trim_copy_if(key, boost::is_any_of(".")), boost::is_any_of("."));
  const toml::node* found = &file;
  for (const auto& part : parts) {
    const toml::node_view view(found);
    const auto index = std::strtoul(part.c_str(), nullptr, 10);
    const auto* inner = (found->is_array() ? view[index] : view[part]).node();
    if (inner == nullptr) break;
    found = inner;
  }
  return found == &file ? "" : fmt::format(":{}", found->source().begin.line);
}

std::string origin_of(const layers& from, const toml::table& whole, std::uint32_t line) {
  auto key = key_on_line(whole, line).value_or("") + ".";
  if (key.starts_with(".node.0.")) boost::replace_first(key, ".0.", ".");
  for (auto one = from.overrides.rbegin(); one != from.overrides.rend() && key != "."; ++one)
    if (const auto said = "." + one->key + "."; said.starts_with(key) || key.starts_with(said))
      return one->origin;
  return from.settings_file.empty() ? "the settings"
                                    : from.settings_file + line_in_settings(from, key);
}

/// Returns the mistake, if there is one.
std::string lay_settings(toml::table& root, const layers& from) try {
  const auto file = toml::parse(from.settings);
  if (file.contains("node") && !file["node"].is_table())
    return from.settings_file +
           ": the settings describe only this node; write [node], not [[node]]";
  merge_table(root, file);
  return {};
} catch (const toml::parse_error& error) {
  return fmt::format("{}:{}:{}: this is not valid TOML: {}", from.settings_file,
                     error.source().begin.line, error.source().begin.column, error.description());
}

}  // namespace

composition compose(const layers& from, const std::string& path) {
  toml::table root;
  for (const auto& one : from.defaults)
    assign_key(root, one);
  if (auto wrong = lay_settings(root, from); !wrong.empty()) return {.mistakes = {wrong}};
  for (const auto& one : from.overrides)
    assign_key(root, one);
  list_nodes(root, from);
  std::ostringstream text;
  text << "# `dunlin serve` writes this file, and undoes any change. Other commands read it.\n\n"
       << toml::toml_formatter(root, toml::format_flags::allow_unicode_strings) << '\n';
  auto outcome = read_text(text.str(), path);
  composition made{text.str(), std::move(outcome.read), {}};
  if (made.read) return made;
  const auto whole = toml::parse(made.text);
  for (const auto& one : outcome.mistakes)
    made.mistakes.push_back(
        fmt::format("{}: {}; {}", origin_of(from, whole, one.line), one.text, one.mend));
  return made;
}

std::vector<assignment> assignments_in(const std::vector<std::string>& environment) {
  std::vector<assignment> all;
  for (const auto& one : environment) {
    const auto name = one.substr(0, one.find('='));
    if (!name.starts_with(variable_prefix) || name.find("__") == name.npos ||
        name.size() + 1 >= one.size())
      continue;
    const auto words = boost::to_lower_copy(name.substr(variable_prefix.size()));
    all.push_back({boost::replace_all_copy(words, "__", "."), one.substr(name.size() + 1), name});
  }
  std::ranges::sort(all, {}, &assignment::key);
  return all;
}

std::optional<std::string> variable_meant_by(const std::string& name) {
  if (!name.starts_with(variable_prefix)) return {};
  static const auto keys = list_known_keys();
  for (const auto& [key, about] : keys) {
    const auto spelt = std::string(variable_prefix) + boost::to_upper_copy(key);
    if (key.find('.') != key.npos && boost::replace_all_copy(spelt, ".", "_") == name)
      return boost::replace_all_copy(spelt, ".", "__");
  }
  return {};
}

std::string as_toml_text(const std::string& text) {
  std::ostringstream quoted;
  quoted << toml::value<std::string>(text);
  return quoted.str();
}

}  // namespace dunlin::topology
