/// RESHAPER: an operator who adds, drains, replaces and removes the nodes of a virtual cluster,
/// drains and replaces their disks, splits and merges its partitions and calls it all off again, at
/// moments drawn from its seed and whatever else is going on (U4, F1). It takes a node's disk away
/// as soon as the map says that the node has been removed.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace dunlin::testkit {

class reshaper {
public:
  /// `unlucky`: the node whose disk may be lost at any time.
  reshaper(virtual_cluster& cluster, node_id unlucky);
  reshaper(const reshaper&) = delete;
  reshaper(reshaper&&) = delete;
  reshaper& operator=(const reshaper&) = delete;
  reshaper& operator=(reshaper&&) = delete;
  ~reshaper() { *alive_ = false; }

  /// `cuts`: where buckets may be split, as BUCKET/KEY.
  void begin(std::vector<std::string> cuts = {});
  /// In a world without faults: no more orders, and removed nodes are members again, since clients
  /// and checkers still know them. Answers what the cluster would not do.
  std::vector<std::string> end();

  /// Hears of machines that are new, before they start.
  void on_newcomer(std::function<void()> listener) { on_newcomer_ = std::move(listener); }

  /// For people: when, what, and what came of it.
  const std::vector<std::string>& story() const { return story_; }
  /// Of each kind, the orders that changed something.
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

private:
  using order = v1::LayoutOrder;

  void next();
  void give(const std::string& kind, const order& what);
  void add(bool as_successor);
  void rearrange();
  void resume_one();
  void drain_a_disk();
  void cut_power(const node_id& name);
  void lose_a_disk();
  void replace_lost_disk();
  void watch();
  void build_newcomer();
  void finish_upgrade();
  void give_file_to_empty_disks();
  void take_disk(const node_id& name);

  order about_a_node(order::Action action);
  order about_a_partition(order::Action action, std::uint32_t above);
  order about_a_key();
  order applying(const std::vector<topology::node>& nodes) const;
  template <class All>
  typename All::value_type any_of(const All& all) {
    return all[random_() % all.size()];
  }
  void later(std::chrono::milliseconds wait, std::function<void()> what);
  void tell(const std::string& what);

  virtual_cluster& cluster_;
  node_id unlucky_;
  std::mt19937_64 random_;
  bool begun_ = false;
  std::size_t open_orders_ = 0;
  int newcomers_ = 0;
  node_id awaited_;           // a newcomer that an order has named; empty: none
  std::string awaited_text_;  // of the file
  std::vector<std::string> cuts_;
  std::string pulled_;  // a disk of the unlucky node; empty: none
  std::set<node_id> ever_lost_, emptied_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::function<void()> on_newcomer_;
  std::vector<std::string> story_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace dunlin::testkit
