/// FREED PAGES: the last that this node was told to free. A peer that was away then still has them,
/// and from it they would come back. Bounded: of older ones the garbage collector tells again, as
/// long as somebody holds them. Pure.
#pragma once

#include "messages/page_id.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <string>

namespace dunlin {

class freed_pages {
public:
  explicit freed_pages(std::size_t ranges_max = 16'384) : ranges_max_(ranges_max) {}

  void add(const std::string& first_page, std::uint64_t pages) {
    const auto [known, fresh] = ranges_.try_emplace(first_page, 0);
    if (fresh) order_.push_back(first_page);
    known->second = std::max(known->second, pages);
    if (order_.size() <= ranges_max_) return;
    ranges_.erase(order_.front());
    order_.pop_front();
  }

  /// Every range that has one of these pages is forgotten.
  void remove(const std::string& first_page, std::uint64_t pages) {
    if (contains(first_page)) std::prev(ranges_.upper_bound(first_page))->second = 0;
    for (auto at = ranges_.lower_bound(first_page); at != ranges_.end(); ++at) {
      const auto distance = page_distance(first_page, at->first);
      if (!distance || *distance >= pages) return;
      at->second = 0;
    }
  }

  bool contains(const std::string& page) const {
    const auto behind = ranges_.upper_bound(page);
    if (behind == ranges_.begin()) return false;
    const auto at = std::prev(behind);
    const auto distance = page_distance(at->first, page);
    return distance && *distance < at->second;
  }

private:
  std::size_t ranges_max_;
  std::map<std::string, std::uint64_t> ranges_;  // pages by first page
  std::deque<std::string> order_;
};

}  // namespace dunlin
