/// Sends requests that are always audited, while the audit target fails. Each must reach the target
/// and the bucket's access log, unless an access node has restarted or has counted a loss.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/audit/record.hpp"

#include <set>

namespace dunlin::testkit {

class audit_workload {
public:
  explicit audit_workload(virtual_cluster& cluster)
      : cluster_(cluster), random_(cluster.seed() ^ 0xA0D17U) {}

  void begin();
  void work();
  /// Runs when the faults have ended.
  std::vector<std::string> finish();

private:
  /// A node has a new sink after each start.
  using node_lives = std::map<node_id, std::shared_ptr<audit::sink>>;
  struct answered_request {
    std::string key;
    bool is_logged = false;  ///< the node has found the bucket, and so its logging setting
    node_lives lives;        ///< any access node may have served it
  };

  node_lives lives() const;
  void hear(const std::string& record);
  bool acknowledge_losses();
  std::optional<std::string> access_logs();

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  int sent_ = 0;
  bool is_running_ = false, has_logging_ = false;
  std::vector<answered_request> answered_;
  std::set<std::string> heard_keys_;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
