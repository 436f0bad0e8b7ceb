#include "actors/cluster_settings/merge.hpp"

#include "runtime/topology/live_keys.hpp"

#include <algorithm>
#include <filesystem>

namespace dunlin::cluster_settings {

using topology::value_in;
using topology::with_own_paths;

/// Machines may differ in their paths.
static bool is_same(const std::string& key, const std::string& one, const std::string& other) {
  return with_own_paths(key, one, other) == other;
}

static void tidy(setting_table& all) {
  for (auto& one : all)
    std::erase_if(one.second.kept, [&](const auto& kept) {
      return is_same(one.first, one.second.value, kept.second);
    });
  std::erase_if(all, [](const auto& one) {
    return one.second.value.empty() && one.second.file_value.empty() && one.second.kept.empty();
  });
}

/// A line that is removed from a file does not remove a value that a command has set since.
static void bring(const std::string& key, setting& to, const std::string& value) {
  if (is_same(key, to.file_value, value))
    to.value = with_own_paths(key, to.value, value);
  else if (!value.empty() || is_same(key, to.value, to.file_value))
    to.value = topology::with_change(key, to.value, to.file_value, value);
  to.file_value = value;
}

/// A path that a command has set holds on all nodes.
static bool has_paths_of_files(const std::string& key, const setting& one) {
  return !one.file_value.empty() && with_own_paths(key, one.value, one.file_value) == one.value;
}

static key_values file_values(const setting_table& all) {
  key_values values;
  for (const auto& [key, one] : all)
    values[key] = one.file_value;
  return values;
}

setting_table table_of(const Stored& stored) {
  setting_table all;
  for (const auto& row : stored.rows()) {
    auto& one =
        all[row.key()] = {.value = row.value(),
                          .file_value = row.has_file_value() ? row.file_value() : row.value(),
                          .origin = row.origin(),
                          .time_ms = row.time_ms()};
    for (const auto& kept : row.kept())
      one.kept[kept.node()] = kept.value();
  }
  return all;
}

Replace replacement(const setting_table& before, const setting_table& after) {
  Replace command;
  for (const auto& [key, one] : before)
    if (!after.contains(key)) command.add_erased(key);
  for (const auto& [key, one] : after) {
    if (before.contains(key) && before.at(key) == one) continue;
    auto& row = *command.add_rows();
    row.set_key(key);
    row.set_value(one.value);
    if (one.file_value != one.value) row.set_file_value(one.file_value);
    row.set_origin(one.origin);
    row.set_time_ms(one.time_ms);
    for (const auto& [node, value] : one.kept) {
      auto& kept = *row.add_kept();
      kept.set_node(node);
      kept.set_value(value);
    }
  }
  return command;
}

key_values keys_for(const setting_table& all, const node_id& node, const key_values& file) {
  key_values keys;
  for (const auto& [key, one] : all)
    if (const auto& value = one.kept.contains(node) ? one.kept.at(node) : one.value; !value.empty())
      keys[key] =
          has_paths_of_files(key, one) ? with_own_paths(key, value, value_in(file, key)) : value;
  return keys;
}

void introduce(setting_table& all, const node_id& node, const key_values& file) {
  // A node whose file is like the others' follows the commands that it has missed.
  for (const auto& key : differing_keys(file_values(all), file))
    if (const auto& own = value_in(file, key); !is_same(key, all[key].file_value, own))
      all[key].kept[node] = own;
  tidy(all);
}

void merge_file(setting_table& all, const node_id& node, const key_values& before,
                const key_values& now) {
  for (const auto& key : differing_keys(before, now)) {
    const auto &was = value_in(before, key), &is = value_in(now, key);
    auto& one = all[key];
    if (one.kept.contains(node)) {
      one.kept[node] = is;
    } else if (is_same(key, was, is)) {
      one.value = with_own_paths(key, one.value, is);
      one.file_value = with_own_paths(key, one.file_value, is);
    } else if (!is.empty() || is_same(key, one.file_value, was)) {
      bring(key, one, is);
    }
  }
  tidy(all);
}

void apply_file(setting_table& all, const key_values& file) {
  for (const auto& key : differing_keys(file_values(all), file)) {
    auto& one = all[key];
    if (!is_same(key, one.file_value, value_in(file, key))) one.kept.clear();
    bring(key, one, value_in(file, key));
  }
  tidy(all);
}

void set_keys(setting_table& all, const key_values& set, const std::vector<std::string>& unset) {
  const auto before = keys_for(all), after = topology::edited(before, set, unset);
  for (const auto& key : differing_keys(before, after))
    all[key].value = value_in(after, key);
  auto named = unset;
  for (const auto& [key, value] : set)
    named.push_back(key);
  for (auto& [key, one] : all)
    for (const auto& name : named)
      if (topology::is_within(key, name) || topology::is_within(name, key)) one.kept.clear();
  tidy(all);
}

key_values removals(const setting_table& all, const node_id& node, const key_values& before,
                    const key_values& now) {
  key_values lines;
  for (const auto& [key, was] : before)
    if (const auto one = all.find(key); !now.contains(key) && !topology::needs_restart(key) &&
                                        one != all.end() && !one->second.kept.contains(node) &&
                                        is_same(key, one->second.value, was) &&
                                        is_same(key, one->second.file_value, was))
      lines[key] = was;
  return lines;
}

/// Returns what follows the slash after the host. Stored values all have the same layout.
static std::string_view url_path_in(const std::string& key, std::string_view value) {
  const auto host = value.find("://", value.find(" url = \""));
  if (!key.starts_with("target.") || host == value.npos) return {};
  const auto begin = value.find_first_of("/?#\"", host + 3);
  auto end = begin;
  while (end < value.size() && value[end] != '"')
    end += value[end] == '\\' ? 2 : 1;
  return end < value.size() && end > begin ? value.substr(begin + 1, end - begin - 1) : "";
}

bool has_sealed_path(const std::string& key, const std::string& value) {
  return !crypto::sealed_by(url_path_in(key, value)).empty();
}

static void convert(url_paths wanted, const crypto::secret_sealer& sealer, const std::string& key,
                    std::string& value) {
  const auto path = url_path_in(key, value);
  auto text = sealer.open(key, path);
  if (path.empty() || !text) return;
  if (wanted == url_paths::sealed && sealer.has_keys()) text = sealer.seal(key, *text);
  value.replace(static_cast<std::size_t>(path.data() - value.data()), path.size(), *text);
}

Stored with(url_paths wanted, const crypto::secret_sealer& sealer, Stored stored) {
  for (auto& row : *stored.mutable_rows()) {
    convert(wanted, sealer, row.key(), *row.mutable_value());
    if (row.has_file_value()) convert(wanted, sealer, row.key(), *row.mutable_file_value());
    for (auto& kept : *row.mutable_kept())
      convert(wanted, sealer, row.key(), *kept.mutable_value());
  }
  return stored;
}

NodeRecord with(url_paths wanted, const crypto::secret_sealer& sealer, NodeRecord record) {
  *record.mutable_stored() = with(wanted, sealer, record.stored());
  for (auto& one : *record.mutable_file())
    convert(wanted, sealer, one.first, one.second);
  return record;
}

std::vector<setting_change> changes_between(const setting_table& before,
                                            const setting_table& after) {
  std::vector<setting_change> all;
  const auto was = keys_for(before), is = keys_for(after);
  for (const auto& key : differing_keys(was, is))
    all.push_back({key, shown(key, value_in(was, key)), shown(key, value_in(is, key)), {}});
  for (const auto& [key, one] : before)
    for (const auto& [node, kept] : one.kept) {
      const auto still_keeps = after.contains(key) && after.at(key).kept.contains(node);
      const auto& now = still_keeps ? after.at(key).kept.at(node) : value_in(is, key);
      if (!is_same(key, kept, now)) all.push_back({key, shown(key, kept), shown(key, now), node});
    }
  return all;
}

/// It goes by names, because each machine may have these files in another folder.
static bool is_cluster_secret(const std::string& text) {
  const auto path = std::filesystem::path(text).lexically_normal();
  const auto name = path.filename().string();
  return name.starts_with("sealing-keys") || name.starts_with("admin-token") || name == "keys" ||
         name == "invitation" ||
         (name.find("key") != name.npos && path.parent_path().parent_path().filename() == "tls") ||
         std::ranges::any_of(path, [](const auto& part) { return part == "proc" || part == "fd"; });
}

void expect_no_leak(const key_values& before, const key_values& after, bool is_personal) {
  for (const auto& key : differing_keys(before, after)) {
    const auto known = topology::files_in(key, value_in(before, key));
    const auto files = topology::files_in(key, value_in(after, key));
    auto needs_admin =
        after.contains(key) && (key == "kms.address" || key == "ldap.urls" ||
                                (!files.empty() && (key == "oidc" || key.starts_with("target."))));
    if (is_personal && key.starts_with("backup.") && key != "backup.every" &&
        key != "backup.per_second")
      throw topology::invalid_settings(
          key +
          " decides who gets the backups and how long they stay, which needs the admin token");
    for (const auto& file : files) {
      if (std::ranges::count(known, file) > 0) continue;
      if (is_cluster_secret(file.second))
        throw topology::invalid_settings(
            file.first + " may name one of the cluster's own secrets; give the file another path");
      needs_admin = true;
    }
    if (needs_admin && is_personal)
      throw topology::invalid_settings(
          key + " names a file of the nodes, or receives its secret, which needs the admin token");
  }
}

std::string shown(const std::string& key, const std::string& value) {
  return value.empty() ? "unset" : topology::without_secrets(key, value);
}

std::set<std::string> differing_keys(const key_values& one, const key_values& other) {
  std::set<std::string> keys;
  for (const auto* side : {&one, &other})
    for (const auto& [key, value] : *side)
      if (value_in(one, key) != value_in(other, key)) keys.insert(key);
  return keys;
}

}  // namespace dunlin::cluster_settings
