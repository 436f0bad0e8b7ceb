/// EVENT WORKLOAD: writes to buckets with notification rules, while their targets fail.
#pragma once

#include "tests/trials/events/event_ledger.hpp"
#include "tests/trials/findings.hpp"

namespace dunlin::testkit {

class event_workload {
public:
  explicit event_workload(virtual_cluster& cluster)
      : cluster_(cluster), ledger_(cluster), random_((cluster.seed() * 7927) + 5) {}

  /// The buckets "mix" and "files" must exist.
  void begin();
  /// Starts a write, and may change what is wrong with a target.
  void work();
  void stop();
  std::vector<std::string> finish();

private:
  void add_rules(const std::string& bucket, const std::string& rules);

  virtual_cluster& cluster_;
  event_ledger ledger_;
  std::mt19937_64 random_;
  std::vector<std::string> paths_{"/told/l", "/told/l", "/told/s1", "/told/s2", "/told/s3"};
  std::set<std::string> busy_;
};

/// A backlog goes through a split and a merge, in a small cluster of its own.
void run_event_scene(std::uint64_t seed, findings& found);

}  // namespace dunlin::testkit
