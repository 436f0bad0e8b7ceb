/// UNSTORED STEPS: what a replica has given to the log writer and not heard of since. A log without
/// room refuses a step and drops those after it, so all are kept to be given again.
#pragma once

#include "actors/partition/replica/log_writer.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

namespace dunlin {

class unstored_steps {
public:
  /// Oldest first.
  const std::deque<log_append>& all() const { return steps_; }
  /// The writer has refused the oldest: nothing is to be sent until unblock().
  bool blocked() const { return blocked_; }
  /// The token that the disk has been working on longest; 0: none.
  std::uint64_t awaited() const { return steps_.empty() || blocked_ ? 0 : steps_.front().token; }

  const log_append& add(log_append step) { return steps_.emplace_back(std::move(step)); }

  void on_stored(std::uint64_t token) {
    while (!steps_.empty() && steps_.front().token <= token)
      steps_.pop_front();
  }

  void on_refused(std::uint64_t token) {
    DUNLIN_ASSERT(!steps_.empty() && steps_.front().token == token);
    blocked_ = true;
  }

  /// True: all() are to be sent again.
  bool unblock() { return std::exchange(blocked_, false); }

  /// A step that the log refused comes again: without what the log is told to forget before it.
  /// What is left follows upon that place, so the first of them has to say it; and what a later one
  /// replaces may follow upon entries that the log forgets.
  void forget(raft::position through, bool rest) {
    auto replaced_from = ~raft::index_t{0};
    for (auto step = steps_.rbegin(); step != steps_.rend(); ++step) {
      const auto first = step->entries.empty() ? replaced_from : step->entries.front().index;
      std::erase_if(step->entries, [&](const raft::entry& e) {
        return rest || e.index <= through.index || e.index >= replaced_from;
      });
      step->reset = through;
      replaced_from = std::min(replaced_from, first);
    }
  }

private:
  std::deque<log_append> steps_;
  bool blocked_ = false;
};

}  // namespace dunlin
