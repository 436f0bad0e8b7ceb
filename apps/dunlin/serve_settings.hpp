/// SERVE SETTINGS: what the flags and the environment of `dunlin serve` mean (docs/serve.md).
#pragma once

#include "apps/assembly/cluster_files.hpp"
#include "apps/dunlin/served_folder.hpp"
#include "runtime/topology/layers.hpp"

#include <map>
#include <stdexcept>

namespace dunlin::commands {

/// The command ends with the exit code for wrong usage.
struct wrong_setting : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct serve_words {
  std::string folder;
  std::string listen = "127.0.0.1", advertise, address, console_address;
  std::string settings_file, invitation;
  std::vector<std::string> roles{"database", "storage", "access", "queue"};
  std::vector<std::string> disks;
  node_id only;  ///< the node that this child of `dunlin serve --disks` runs
  bool may_found = false, may_share_disks = false;
};

/// Reads the flags, the settings file and the environment once. It throws wrong_setting.
class serve_settings {
public:
  /// The folder and the disks in `said` must be absolute.
  explicit serve_settings(const serve_words& said);

  /// Returns a valid topology whose first node is this one. A setting may override the name.
  topology::composition topology_of(const membership& as) const;

  std::optional<assembly::credentials> root_keys;
  std::vector<std::string> buckets;
  std::map<std::string, std::string> ignored;  ///< variables of MinIO, with the reason
  std::vector<std::string> separate_disks;     ///< those that should not share a device

private:
  std::string folder_;
  topology::layers layers_;
};

}  // namespace dunlin::commands
