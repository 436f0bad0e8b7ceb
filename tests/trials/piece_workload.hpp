/// PIECE WORKLOAD: buckets that are split, given versioning, and deleted while a client writes into
/// their last piece (Q3, O4). Rules that were acknowledged hold in every piece, and of the deletion
/// and the write one succeeds at most.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <functional>
#include <random>
#include <string>
#include <vector>

namespace dunlin::testkit {

class piece_workload {
public:
  explicit piece_workload(virtual_cluster& cluster);

  void begin();
  void stop() { stopped_ = true; }
  bool finished() const { return !busy_; }
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  using answer = virtual_cluster::answer;
  using step = std::function<void()>;

  void make_bucket();
  void split(int attempts);
  void enable_versions();
  void race();
  void judge_race(const answer& put, int deleted);
  void remove(const answer& put);

  /// Goes on if it is answered with `status`; else with another bucket.
  void expect(int status, const std::string& method, const std::string& key,
              const std::string& query, const std::string& body,
              std::function<void(const answer&)> then);
  void later(std::chrono::microseconds most, step what);

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  int buckets_ = 0;
  std::string name_;
  bool versioned_ = false;
  bool busy_ = false;
  bool stopped_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
