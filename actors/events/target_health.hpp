/// TARGET HEALTH: what operators are told about backlogs and failures.
#pragma once

#include "messages/events/events.pb.h"
#include "messages/events/targets.pb.h"
#include "runtime/observe/metrics.hpp"
#include "runtime/observe/notices.hpp"
#include "runtime/outlets/outlet.hpp"

#include <mutex>

namespace dunlin::events {

/// The last error and the warning of each target on one node. Thread safe.
class last_errors {
public:
  /// Also logs it, at most every ten seconds.
  void note(const std::string& target, const std::string& why, std::int64_t now_ms);
  /// Keeps the warning of a delivery, and shows it in the status until the next one.
  void note_delivery(const std::string& target, const std::string& warning, notices& board);
  TargetReport report(std::int64_t now_ms) const;

private:
  struct error {
    std::string why, warning;
    std::int64_t at_ms = 0, logged_ms = 0;
  };
  mutable std::mutex guard_;
  std::map<std::string, error> all_;
};

void add_backlog(TargetReport::Target& sum, const BacklogReply::Figures& of_partition,
                 std::int64_t now_ms);

/// Shows the backlogs of the partitions that one node leads, in its status and its metrics.
void show_backlog(const TargetReport::Target& sum, notices& board, metrics& counts);

}  // namespace dunlin::events
