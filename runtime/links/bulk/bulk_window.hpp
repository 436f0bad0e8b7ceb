/// BULK WINDOW: decides which exchanges of one lane to one peer may be under way. The others wait
/// in the order of their arrival. Pure.
#pragma once

#include "runtime/links/bulk/bulk_limits.hpp"

#include <list>
#include <utility>
#include <vector>

namespace dunlin::links {

template <class Exchange>
class bulk_window {
public:
  explicit bulk_window(const bulk_limits& limits) : open_(limits.open), waiting_(limits.waiting) {}

  /// Returns false if the waiting line is full.
  bool add(Exchange one, std::size_t bytes) {
    if (!waiting_.has_room(bytes)) return false;
    waiting_.add(bytes);
    line_.push_back({std::move(one), bytes});
    return true;
  }

  bool has_waiting() const { return !line_.empty(); }
  bool has_next() const { return has_waiting() && open_.has_room(line_.front().bytes); }

  /// Requires has_next(). on_end() must follow with the bytes of the exchange.
  Exchange take() {
    auto next = std::move(line_.front());
    line_.pop_front();
    waiting_.remove(next.bytes);
    open_.add(next.bytes);
    return std::move(next.exchange);
  }

  void on_end(std::size_t bytes) { open_.remove(bytes); }

  /// Removes and returns the waiting exchanges that the predicate selects.
  template <class Predicate>
  std::vector<Exchange> remove_if(Predicate is_selected) {
    std::vector<Exchange> removed;
    line_.remove_if([&](const entry& one) {
      if (!is_selected(one.exchange)) return false;
      waiting_.remove(one.bytes);
      removed.push_back(one.exchange);
      return true;
    });
    return removed;
  }

private:
  struct entry {
    Exchange exchange;
    std::size_t bytes = 0;
  };

  bulk_budget open_, waiting_;
  std::list<entry> line_;
};

}  // namespace dunlin::links
