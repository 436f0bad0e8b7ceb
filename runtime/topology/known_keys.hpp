/// KNOWN KEYS: what the reader of topology files accepts. tools/reference writes it into the
/// manual.
#pragma once

#include <map>
#include <string>

namespace dunlin::topology {

/// Both texts are empty for a key that has rules of its own.
struct known_key {
  std::string values;
  std::string otherwise;  ///< The default, as it would be written in the file.
};
using known_keys = std::map<std::string, known_key>;

known_keys list_known_keys();
/// Returns those that the cluster holds, without the members of lists.
known_keys list_cluster_keys();

}  // namespace dunlin::topology
