/// RENEWER: an operator who renews the certificates of a virtual cluster's nodes, and its CA step
/// by step, at moments drawn from its seed (docs/decisions/0034). Bundles reach the machines one by
/// one, whether these run or not.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/crypto/renewal.hpp"

#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace dunlin::testkit {

class renewer {
public:
  explicit renewer(virtual_cluster& cluster);

  /// A step, or none; to be called often.
  void work();
  /// Machines that are new get their first bundle; before they start.
  void equip();

  /// Nodes that have refused the certificate which a member has now.
  const std::vector<std::string>& mistakes() const { return mistakes_; }
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

private:
  void give_bundle(const node_id& name);
  void take_step();

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  crypto::ca_step step_ = crypto::ca_step::none;
  crypto::authorities<std::string> authorities_;
  std::set<node_id> equipped_, behind_;
  std::vector<std::string> mistakes_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace dunlin::testkit
