/// HOLDS: the buckets that a node does not serve after its start, because their standby may have
/// taken over meanwhile. The replicator writes them, and any thread reads them.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <set>
#include <string>

namespace dunlin::replication {

class hold_board {
public:
  using bucket_ids = std::set<std::string, std::less<>>;

  bool is_clear() const { return is_clear_; }
  /// Returns nothing until the node has read which buckets have a standby.
  std::optional<bool> is_held(std::string_view bucket_id) const {
    const std::scoped_lock lock(guard_);
    return held_ ? std::optional(held_->contains(bucket_id)) : std::nullopt;
  }
  std::optional<bucket_ids> all() const {
    const std::scoped_lock lock(guard_);
    return held_;
  }

  void hold(bucket_ids ids) {
    const std::scoped_lock lock(guard_);
    is_clear_ = held_.emplace(std::move(ids)).empty();
  }
  void release(const std::string& bucket_id) {
    const std::scoped_lock lock(guard_);
    if (held_ && held_->erase(bucket_id) > 0) is_clear_ = held_->empty();
  }

private:
  mutable std::mutex guard_;
  std::optional<bucket_ids> held_;
  std::atomic<bool> is_clear_ = false;
};

}  // namespace dunlin::replication
