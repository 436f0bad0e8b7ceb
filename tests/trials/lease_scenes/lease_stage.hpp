/// LEASE STAGE: one quiet item, the node that holds a lease on it, and the steps that the lease
/// scenes share. A step that fails throws std::runtime_error.
#pragma once

#include "tests/trials/lease_scenes/lease_scenes.hpp"
#include "tests/trials/leases/quiet_items.hpp"

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

namespace dunlin::testkit {

class lease_stage {
public:
  /// Creates the item in the bucket "work", which must exist and hold what `given.kind` needs.
  /// All changes go through `writer`.
  lease_stage(virtual_cluster& world, const lease_setting& given, node_id holder_node,
              node_id writer_node, std::vector<node_id> all_nodes);

  /// If the setting has drift, all other clocks run 1.9 times as fast as those of these nodes.
  void slow_clocks(const std::set<node_id>& slow);
  /// Nothing passes between these nodes and all others. Clients still reach them.
  void cut_off(const std::set<node_id>& side);

  /// Lets the item become old enough for a lease.
  void wait_until_quiet();
  /// Reads through the holder until it has answered from a lease.
  void lend();
  /// Reads through both nodes until the condition holds. `what` names it for a failure.
  void read_until(const std::function<bool()>& holds, const std::string& what);
  /// Cuts the holder off again and again, and lets it renew its lease in between. It returns as
  /// soon as the condition holds, and the holder is then cut off.
  void flap_until(const std::function<bool()>& holds, const std::string& what);
  /// Changes the item, and reads through both nodes until that is acknowledged.
  void change();
  /// Heals the network, and reads until no request is open.
  void finish();

  virtual_cluster& cluster;
  const lease_setting setting;
  const node_id holder, writer;
  quiet_items items;
  static constexpr std::size_t item = 0;
  static constexpr const char* object_path = "/work/z";

private:
  bool hits_lease(std::chrono::milliseconds within);

  std::vector<node_id> all_nodes_;
};

}  // namespace dunlin::testkit
