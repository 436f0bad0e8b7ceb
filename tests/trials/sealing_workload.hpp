/// An operator who rotates the sealing key under faults, and retires the old key at the end
/// (docs/decisions/0071). Afterwards no row may name that key, and all data must be readable.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/sealing/sealing.pb.h"

namespace dunlin::testkit {

/// Waits in virtual time, and repeats the order while it runs or is refused for now.
sealing::SealingReport order_sealing(virtual_cluster& cluster, const node_id& through,
                                     sealing::SealingOrder::Action action, bool with_kms = false);

/// Returns the names of the tables in which some running replica has a row under that sealing key.
std::vector<std::string> tables_sealed_by(virtual_cluster& cluster, const std::string& key);

class sealing_workload {
public:
  /// In one of three seeds, it gives the nodes a second key before they start.
  explicit sealing_workload(virtual_cluster& cluster);

  /// Stores an object, an open upload and a user's key under the old sealing key.
  void begin(const std::string& bucket);
  /// Once the rotation is due, it restarts one node with the new first key. Call it every second.
  void work(std::uint32_t second);
  /// Call it last, because it restarts all nodes. Returns what is wrong.
  std::vector<std::string> finish();

  bool rotates() const { return rotates_; }

private:
  void restart(const node_id& name);
  bool restart_all();
  bool await_retirement();
  void read_back();
  virtual_cluster::answer call_as(const credentials& who, const std::string& method,
                                  const std::string& path, const std::string& query = {},
                                  const std::string& body = {},
                                  const std::vector<http::header>& headers = {});

  virtual_cluster& cluster_;
  bool rotates_;
  std::string old_key_, new_key_;
  std::string bucket_, upload_, part_tag_;
  credentials user_;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
