/// GROWTH WORKLOAD: an operator who gives a cluster of one copy three, at a moment drawn from its
/// seed and whatever else is going on. In any other cluster it does nothing.
#pragma once

#include "apps/testkit/faults/chaos.hpp"

namespace dunlin::testkit {

/// Returns whether the cluster was founded with one copy.
bool grows(const virtual_cluster& cluster);

/// Returns all faults, or for a cluster that grows those that one copy survives.
std::vector<fault> faults_for(const virtual_cluster& cluster);

class growth_workload {
public:
  static constexpr std::uint32_t copies = 3;

  explicit growth_workload(virtual_cluster& cluster) : cluster_(cluster) {}

  /// Gives the order if it is due and has not been accepted yet. Call it every second.
  void work(std::uint32_t second);
  /// Call it after the faults. Returns what is wrong unless all data get their copies.
  std::vector<std::string> finish();

  bool has_begun() const { return *is_accepted_; }

private:
  void give_order();

  virtual_cluster& cluster_;
  std::size_t orders_ = 0;
  std::shared_ptr<bool> is_accepted_ = std::make_shared<bool>(false);
};

}  // namespace dunlin::testkit
