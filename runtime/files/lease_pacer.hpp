/// LEASE PACER: decides which reads go through the near cache to ask for a lease. Without a lease
/// that way is slower than a batched query, and a lease on a row that changes soon delays the
/// change. The decisions affect only speed. Thread safe, and the caller gives the time.
#pragma once

#include "runtime/synchronized.hpp"

#include <chrono>
#include <cstddef>
#include <string_view>
#include <unordered_map>

namespace dunlin::files {

class lease_pacer {
public:
  using time = std::chrono::milliseconds;

  /// An item without a lease is asked for once in this time.
  static constexpr time interval{500};
  /// So many requests of all items may bring no lease in one interval.
  static constexpr int refusals_max = 64;
  /// An item counts as new again when it has been due for so long without a read.
  static constexpr time memory{1000};
  static constexpr std::size_t items_max = 16'384;

  /// Notes a read of an item that has no lease. A new item is due only after `delay`.
  bool may_ask(std::string_view key, time now, time delay);
  /// The request that may_ask() allowed at that time has brought a lease.
  void note_lent(std::string_view key, time asked_at);

private:
  struct state {
    std::unordered_map<std::size_t, time> due;  ///< by the hash of the key
    time interval_ends{};
    int refusals = 0;  ///< includes the requests that have no answer yet
  };
  synchronized<state> state_;
};

}  // namespace dunlin::files
