/// TOKEN RENEWER: an operator who replaces the admin token of a virtual cluster, at moments drawn
/// from its seed (docs/decisions/0034). The files reach the machines one by one, whether these run
/// or not.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <chrono>
#include <map>
#include <random>
#include <set>
#include <string>

namespace dunlin::testkit {

class token_renewer {
public:
  explicit token_renewer(virtual_cluster& cluster);

  /// A step, or none; to be called often.
  void work();
  /// The machines that lack the files get them.
  void finish();

  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

private:
  void renew();
  void show_files();

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::string token_, former_;
  std::chrono::nanoseconds former_until_{0};
  std::set<node_id> behind_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace dunlin::testkit
