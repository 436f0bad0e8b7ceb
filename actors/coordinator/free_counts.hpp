/// FREE COUNTS: the latest count of frees that each storage node has told this node's writers. A
/// page needs that count to carry its own grant (docs/decisions/0081). Any thread may use it.
#pragma once

#include "messages/v1.hpp"
#include "messages/vocabulary.hpp"

#include <map>
#include <mutex>
#include <optional>

namespace dunlin {

class free_counts {
public:
  /// Returns nothing if the node must be asked for a ticket.
  std::optional<v1::FreeCount> of(const node_id& node) const {
    const std::scoped_lock held(guard_);
    const auto found = by_node_.find(node);
    return found == by_node_.end() ? std::nullopt : std::optional(found->second);
  }

  void note(const node_id& node, const v1::FreeCount& count) {
    const std::scoped_lock held(guard_);
    by_node_[node] = count;
  }

  void forget(const node_id& node) {
    const std::scoped_lock held(guard_);
    by_node_.erase(node);
  }

private:
  mutable std::mutex guard_;
  std::map<node_id, v1::FreeCount> by_node_;
};

}  // namespace dunlin
