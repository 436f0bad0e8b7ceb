/// RECENT HITS: lets the requests of a node repeat what a bounded near cache has just answered,
/// without a message to it. An answer is repeated only within its staleness bound, and only while
/// the cache has heard nothing new. Any thread may use this.
#pragma once

#include "messages/cached_record.hpp"
#include "runtime/synchronized.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::cluster_io {

class recent_hits {
public:
  using time = std::chrono::milliseconds;
  using cache_id = std::uint64_t;
  using watcher = std::function<void(std::string_view key, const cache_answer&)>;

  /// After this time the cache is asked again, so that it still samples its hits and orders them.
  static constexpr time lifetime{10};
  static constexpr std::size_t answers_max = 256;  ///< of one cache

  /// Is taken before a cache is asked.
  struct question {
    cache_id cache = 0;
    std::uint64_t generation = 0;
    time asked_at{};
  };

  /// Only the answers of the caches that were added are kept.
  void add(cache_id cache, watcher watch);
  /// A cache calls this before anybody can learn that its entries or its settings have changed.
  void forget(cache_id cache);
  /// A writer calls this after it has sent a change to caches for which it does not wait.
  void forget_all();
  /// Returns how many answers of each age have been repeated since the last call.
  std::map<time, std::uint64_t> take_ages(cache_id cache);

  std::optional<cache_answer> find(cache_id cache, std::string_view key, time now);
  /// Returns nothing for a cache that was not added.
  std::optional<question> begin(cache_id cache, time now);
  /// Keeps a hit with a record, unless the cache has been forgotten since the question.
  void keep(const question& asked, const std::string& key, const cache_answer& answer);

private:
  struct hit {
    cache_answer answer;
    time asked_at{};
  };
  struct table {
    watcher watch;
    std::uint64_t generation = 0;
    std::map<std::string, hit, std::less<>> hits;
    std::map<time, std::uint64_t> ages;

    void forget();
  };

  synchronized<std::map<cache_id, table>> tables_;
};

}  // namespace dunlin::cluster_io
