/// SHARED KEYS: the keys of a topology file that the cluster holds, as a flat map
/// (docs/settings.md). The readers of the sections define them, so a new section needs no code
/// here.
#pragma once

#include "runtime/topology/topology.hpp"

#include <memory>
#include <stdexcept>

namespace dunlin::topology {

/// From a dotted key to one line of TOML. A list whose tables have names has a key for each table,
/// such as `target.hook`.
using key_values = std::map<std::string, std::string>;

/// The functions below throw it. The text names each mistake and its remedy.
struct invalid_settings : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A section that read_text() fills.
struct file_source {
  std::shared_ptr<const std::string> text;
  /// Repeats what a simulation has changed after reading. May be null.
  std::function<void(cluster&)> adapt;
};

/// Returns whether `key` is `name`, or a key below it.
bool is_within(std::string_view key, std::string_view name);
/// Returns whether the key stays with each node.
bool is_node_key(std::string_view key);
/// Returns an empty text for a key that is unset.
const std::string& value_in(const key_values& all, const std::string& key);

/// `table` precedes each key of the text.
key_values shared_keys_in(const std::string& text, const std::string& table = "");
/// Returns the keys, shared or not, that a running node cannot change.
key_values restart_keys_in(const std::string& text);

/// A value in `set` that is not TOML counts as text. A key may also name a table, or one member of
/// a list's table.
key_values edited(const key_values& before, const key_values& set,
                  const std::vector<std::string>& unset);

/// Returns what `value` becomes when a file's value changes from `was` to `is`. In a table of a
/// list, only the members that the file has changed are replaced.
std::string with_change(const std::string& key, const std::string& value, const std::string& was,
                        const std::string& is);

/// Reads the cluster's file again, with these keys in place of its own shared keys.
settings settings_with(const cluster& of, const key_values& keys);

/// Returns `value` with the paths, and the address of Vault, that `own` has in the same places.
std::string with_own_paths(const std::string& key, const std::string& value,
                           const std::string& own);
/// Returns the files that the value names, each with a key such as `target.secret_file`.
std::vector<std::pair<std::string, std::string>> files_in(const std::string& key,
                                                          const std::string& value);
/// Leaves out the path and the query of a `url`, which may hold a token.
std::string without_secrets(const std::string& key, const std::string& value);

}  // namespace dunlin::topology
