/// LAYERS: the topology of one node and its peers, put together from defaults, a settings file and
/// the environment (docs/serve.md).
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::topology {

/// Sets one key. `node.KEY` belongs to the own node, and a number selects a table of a list, as in
/// `target.0.url`.
struct assignment {
  std::string key;
  std::string value;     ///< TOML; anything else counts as text
  std::string origin{};  ///< where it was said, for messages
};

/// Each layer overrides those before it.
struct layers {
  std::vector<assignment> defaults;
  std::string settings, settings_file;  ///< a topology file with one table [node], and its name
  std::vector<assignment> overrides;
  std::vector<node> peers;  ///< one with the name or control address of an own node is left out
  /// Each folder gets a database and storage node, on the three ports after the previous node's
  /// admin port (machine.hpp).
  std::vector<std::string> disk_folders;
};

struct composition {
  std::string text;                   ///< a whole topology file, with the own node first
  std::optional<cluster> read;        ///< set if there is no mistake
  std::vector<std::string> mistakes;  ///< each begins with its origin
};

/// `path` is where the text will be written.
composition compose(const layers& from, const std::string& path);

/// Takes the variables DUNLIN_SECTION__KEY out of "NAME=VALUE" texts. An empty one counts as unset.
std::vector<assignment> assignments_in(const std::vector<std::string>& environment);

/// Returns the variable that is meant if `name` has single underscores where a key needs two.
std::optional<std::string> variable_meant_by(const std::string& name);

/// Returns the TOML for a text that might be taken for a number.
std::string as_toml_text(const std::string& text);

}  // namespace dunlin::topology
