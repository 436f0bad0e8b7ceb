/// VIRTUAL MOUNTS: the further disks of a simulated machine. Each is a folder of its one simulated
/// disk, so that power failures and errors strike them too; and each can die, or be drained.
#pragma once

#include "runtime/disk/disk.hpp"
#include "runtime/topology/topology.hpp"

#include <map>
#include <memory>
#include <string>

namespace dunlin::testkit {

class virtual_mounts {
public:
  /// As assembly::node_ports::mount. `below` and this outlive what it answers.
  result<std::shared_ptr<disk>> mount(disk& below, const std::string& path);

  /// Its folder is gone, with all that it had; files that are open stay so.
  void pull(const std::string& path) { all_[path].pulled = true; }
  /// An empty one in its place.
  void replace(const std::string& path);
  /// From the node's next start on.
  void set_drain(const std::string& path, bool drains) { all_[path].drains = drains; }
  void edit(topology::node& file) const;

  struct state {
    int disks = 0;  ///< that it has had before
    bool pulled = false;
    bool drains = false;
  };

private:
  std::map<std::string, state> all_;
};

}  // namespace dunlin::testkit
