/// DECLARATION WORKLOAD: an operator declares a bucket, and keeps changing and removing the grants
/// of a declared user. After the faults, the user must have exactly the grant that the settings
/// name, beside a policy that was given by hand.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

namespace dunlin::testkit {

class declaration_workload {
public:
  explicit declaration_workload(virtual_cluster& cluster);

  /// Call it before the faults. Most seeds declare nothing.
  void begin();
  bool is_active() const { return is_active_; }
  /// Sometimes begins a change. Lets no time pass.
  void work();
  /// Call it when all nodes have the cluster's settings again. Returns all mistakes.
  std::vector<std::string> finish();

private:
  virtual_cluster::answer call_iam(const std::string& form);
  /// Returns how the cluster differs from the declarations, or nothing.
  std::string difference();

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  bool is_active_ = false;
  int changes_ = 0;
};

}  // namespace dunlin::testkit
