/// REST CHECKS: what a trial asks of its cluster when faults and clients are through. They share
/// one allowance of time for all that mends itself, which begins when they are made.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "tests/trials/findings.hpp"
#include "tests/trials/state_checks.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::testkit {

/// Soon enough for a trial to wait for it.
bool collects_soon(const virtual_cluster& cluster);
/// The check of the sweeper's brake makes the partitions forget all objects.
bool tries_brake(virtual_cluster& cluster);

class rest_checks {
public:
  /// What the faults have done that excuses something.
  struct harm {
    bool bits_flipped = false;
    bool may_lack_good_copies = false;
  };

  rest_checks(virtual_cluster& cluster, findings& found, harm done);

  /// Sends the clients' sessions away: no connection or line may stay.
  void check_streams();
  /// Replicas agree, and pages have their copies.
  void check_copies();
  /// Nobody holds more than it may, has ended by itself or has logged an error.
  void check_nodes();
  /// Nothing stays in flight for ever. `at_first`: the actors of the new cluster.
  void check_actors(std::size_t at_first);
  /// Nothing stays on disk that nobody names. `clock_lead`: the most that a clock was ahead.
  void check_collection(std::chrono::milliseconds clock_lead);

private:
  std::chrono::seconds left_to_settle() const;
  void settle(const std::function<bool()>& is_settled);
  void check_lines();
  void check_error_lines();
  void check_log_bytes();
  std::uint32_t whole_copies() const;
  std::vector<std::string> stray_buckets();
  std::optional<partition_rows> any_rows(partition_id id);

  virtual_cluster& cluster_;
  findings& found_;
  harm harm_;
  std::chrono::nanoseconds settled_by_;
};

}  // namespace dunlin::testkit
