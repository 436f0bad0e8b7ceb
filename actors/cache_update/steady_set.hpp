/// STEADY SET: a subscriber's copy of the partitions for which one queue sends a single age
/// (docs/decisions/0054). A member is *settled* once all its changes have been heard and proved.
#pragma once

#include "actors/cache_update/subscription_words.hpp"

#include <algorithm>
#include <memory>
#include <vector>

namespace dunlin::cache_update {

using partition_list = std::shared_ptr<const std::vector<partition_id>>;  ///< ascending

class steady_set {
public:
  steady_set() = default;
  steady_set(std::uint64_t queue_incarnation, std::uint64_t version)
      : incarnation_{queue_incarnation}, version_{version} {}

  /// Returns 0 if the copy is of another life of the queue.
  std::uint64_t version(std::uint64_t queue_incarnation) const {
    return queue_incarnation == incarnation_ ? version_ : 0;
  }

  void add(partition_news member) { unsettled_.push_back(std::move(member)); }

  /// `left` holds all that have left this version so far.
  void remove(std::vector<partition_id> left) {
    if (left.size() <= left_) return;
    left_ = left.size();
    std::ranges::sort(left);
    const auto has_left = [&](partition_id id) { return std::ranges::binary_search(left, id); };
    std::erase_if(unsettled_, [&](const partition_news& one) { return has_left(one.partition); });
    auto rest = *settled_;
    std::erase_if(rest, has_left);
    settled_ = std::make_shared<const std::vector<partition_id>>(std::move(rest));
  }

  /// Calls `prove` for each unsettled member. It returns whether that has settled the member.
  template <class Prove>
  void settle(Prove prove) {
    std::vector<partition_id> more;
    std::erase_if(unsettled_, [&](const partition_news& one) {
      const auto is_settled = prove(one);
      if (is_settled) more.push_back(one.partition);
      return is_settled;
    });
    if (more.empty()) return;
    more.insert(more.end(), settled_->begin(), settled_->end());
    std::ranges::sort(more);
    settled_ = std::make_shared<const std::vector<partition_id>>(std::move(more));
  }

  const partition_list& settled() const { return settled_; }

private:
  std::uint64_t incarnation_ = 0;
  std::uint64_t version_ = 0;
  std::size_t left_ = 0;
  std::vector<partition_news> unsettled_;
  partition_list settled_ = std::make_shared<const std::vector<partition_id>>();
};

}  // namespace dunlin::cache_update
