/// CLASS WORKLOAD: an operator adds a code, a class of copies and an external store, and keeps
/// moving the other workloads' buckets among them. The store fails now and then.
#pragma once

#include <deque>

#include "tests/trials/classes/class_orders.hpp"

namespace dunlin::testkit {

class class_workload {
public:
  explicit class_workload(virtual_cluster& cluster);

  /// Most seeds get their classes now. The others stay as they were founded for a part of the
  /// faults.
  void begin();
  /// Is called several times a second during the faults. It lets no time pass.
  void work();
  void stop() { cluster_.store().trouble = virtual_store::fault::none; }
  /// Waits until all policies are met, and returns what was wrong.
  std::vector<std::string> finish();

private:
  classes::ClassOrder any_move(const std::string& bucket);
  void add_all();

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::deque<classes::ClassOrder> additions_;
  std::chrono::nanoseconds next_order_{};
  bool is_asking_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
