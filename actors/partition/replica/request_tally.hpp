/// REQUEST TALLY: how many requests a replica has served, and which keys some of the last ones were
/// about: by these a partition that is too busy is cut.
#pragma once

#include "messages/subject.hpp"

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace dunlin {

/// Queues, collectors and stewards ask every partition alike: a split would only double that.
inline bool is_of_a_client(const v1::PartitionQuery& query) {
  return !subject_of(query).bucket_id.empty() && !query.get_object().has_pages() &&
         !query.is_sample();
}

class request_tally {
public:
  /// Of a command or a query.
  template <class Request>
  void add(const Request& one) {
    if (++count_ % kept_every != 0) return;
    const auto [bucket_id, key] = subject_of(one);
    if (key.empty() || key.size() > key_bytes_kept) return;
    if (items_.size() == items_kept) items_.pop_front();
    items_.push_back(std::string{bucket_id}.append(key));
  }

  std::uint64_t count() const { return count_; }
  /// Bucket id, then key; the oldest first.
  std::vector<std::string> items() const { return {items_.begin(), items_.end()}; }

private:
  static constexpr std::uint64_t kept_every = 7;  // a prime: clients have rhythms
  static constexpr std::size_t items_kept = 128, key_bytes_kept = 1024;

  std::uint64_t count_ = 0;
  std::deque<std::string> items_;
};

}  // namespace dunlin
