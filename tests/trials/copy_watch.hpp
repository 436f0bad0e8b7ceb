/// COPY WATCH (F19): pages that never change are written before the faults. Whoever has had one
/// keeps it for as long as it is of its replica set, and whoever joins the set has it by then.
/// Checks of quiet clusters cannot see this, since repair hides what is lost.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <set>
#include <string>
#include <vector>

namespace dunlin::testkit {

class copy_watch {
public:
  /// `unlucky`: the node whose disk may be lost at any time.
  copy_watch(virtual_cluster& cluster, node_id unlucky)
      : cluster_{cluster}, unlucky_{std::move(unlucky)} {}

  /// In a cluster that is whole and as it was founded; lets time pass.
  void begin();
  /// More often than a node that has started repairs anything; lets no time pass.
  void look();
  bool saw_a_node_lost() const { return !ever_lost_.empty(); }
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  struct anchor {
    std::string page;
    std::uint32_t set = 0;
    std::set<node_id> nodes{}, owing{};  ///< of its set; those of them that must have it
  };
  void follow(const v1::ClusterMap& map, anchor& one) const;
  void check(anchor& one);

  virtual_cluster& cluster_;
  node_id unlucky_;
  std::vector<anchor> anchors_;
  std::set<node_id> ever_lost_, ever_failing_;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
