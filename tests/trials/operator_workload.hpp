/// Adds, revokes and removes operators under faults, and shows their tokens to random nodes.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/operators/registrar.hpp"

namespace dunlin::testkit {

class operator_workload {
public:
  explicit operator_workload(virtual_cluster& cluster)
      : cluster_(cluster), random_(cluster.seed() + 6868) {}

  void begin() { add(); }
  /// The last operator is still revoked and removed.
  void stop() { is_stopped_ = true; }
  bool finished() const { return !is_busy_; }
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  void add();
  void expect_accepted();
  /// Repeats the order until its outcome is known.
  void insist(operators::OperatorOrder::Action action, std::function<void()> then);
  void expect_refused();
  void remove();

  /// Asks a random access node after a pause. If it does not answer, the reply says `for_now`.
  template <class Reply, class Request>
  void ask_any(const Request& request, std::function<void(const Reply&)> done);
  operators::order_of_caller order(operators::OperatorOrder::Action action) const;

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::string name_, token_;
  int rounds_ = 0;
  bool is_busy_ = false, is_stopped_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
