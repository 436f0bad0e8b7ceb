/// QUOTA WORKLOAD: writers that race for the room of a small bucket, and an operator who has the
/// other workloads' buckets counted, a few rows at a time, while they change (docs/decisions/0023).
/// That the counts are right is for quota_check.hpp to see.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <cstdint>
#include <random>
#include <string>
#include <vector>

namespace dunlin::testkit {

class quota_workload {
public:
  explicit quota_workload(virtual_cluster& cluster);

  /// Call when the cluster is whole, and the buckets of `others` are there.
  void begin(const std::vector<std::string>& others);
  bool finished() const { return open_ == 0; }
  void stop() { stopped_ = true; }

  /// When the cluster is whole again: the small bucket takes what it has room for, and no more.
  void fill_up();
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  std::string id_of(const std::string& bucket);
  void expect_done(const v1::Command& command);
  void go_on(void (quota_workload::*step)());
  void write();
  void count();
  /// Of a listing of the small bucket, which must be within its quota.
  std::uint64_t bytes_listed(const virtual_cluster::answer& listing);
  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::vector<std::string> others_;  // ids of buckets
  int open_ = 0;
  std::string tight_;
  bool stopped_ = false, was_split_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
