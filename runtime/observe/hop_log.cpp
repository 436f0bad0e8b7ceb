#include "runtime/observe/hop_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

namespace dunlin {

hop_key request_key(std::string_view request_id) {
  hop_key number = 0;
  if (request_id.size() == 16 &&
      std::from_chars(request_id.begin(), request_id.end(), number, 16).ptr == request_id.end())
    return ~number;  // small numbers are the keys of partitions
  return std::hash<std::string_view>{}(request_id);
}

std::string request_id_of(hop_key key) { return fmt::format("{:016X}", ~key); }

hop_key client_key(std::string_view address) { return ~request_key(address); }

hop_key changes_key(partition_id partition) { return partition; }

void hop_log::add(hop one) {
  const std::scoped_lock held{guard_};
  if (ring_.size() < hops_max_) return ring_.push_back(std::move(one));
  std::swap(ring_[next_], one);  // the old one is freed outside of the lock
  next_ = (next_ + 1) % hops_max_;
}

std::vector<hop> hop_log::find(hop_key key, std::uint64_t tick) const {
  std::vector<hop> found;
  const std::scoped_lock held{guard_};
  for (auto left = ring_.size(); left > 0 && found.size() < found_max; --left) {
    const auto& one = ring_[(next_ + left - 1) % ring_.size()];
    if (one.key == key && (tick == 0 || (one.first <= tick && tick <= one.last)))
      found.push_back(one);
  }
  std::reverse(found.begin(), found.end());
  return found;
}

std::vector<hop> hop_log::requests(bool (*is_wanted)(const hop&), std::size_t count_max) const {
  std::vector<hop> found;
  const std::scoped_lock held{guard_};
  for (auto left = ring_.size(); left > 0 && found.size() < count_max; --left) {
    const auto& one = ring_[(next_ + left - 1) % ring_.size()];
    if (one.is == hop::kind::request && is_wanted(one)) found.push_back(one);
  }
  return found;
}

std::chrono::nanoseconds hop_log::oldest(std::chrono::nanoseconds otherwise) const {
  const std::scoped_lock held{guard_};
  return ring_.empty() ? otherwise : ring_[next_].ended;
}

}  // namespace dunlin
