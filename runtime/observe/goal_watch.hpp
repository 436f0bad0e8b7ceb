/// GOAL WATCH: compares the response times of one access node with the performance goals of their
/// buckets (F3). Any thread may call it.
#pragma once

#include "runtime/observe/metrics.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace dunlin {

class goal_watch {
public:
  using time = std::chrono::milliseconds;

  /// A verdict covers the current window and the one before it.
  static constexpr time window{60'000};
  /// Fewer late requests than this prove nothing about a percentile.
  static constexpr std::uint64_t late_min = 5;
  static constexpr std::size_t goals_max = 20'000, named_max = 10;

  struct goal {
    std::string bucket;
    bool of_writes = false;
    time limit{};
  };

  goal_watch(std::function<time()> now, std::shared_ptr<metrics> counts)
      : now_(std::move(now)), counts_(std::move(counts)) {}

  /// A request that the cluster has failed counts as late, however soon it ended.
  void note(const goal& of, std::chrono::nanoseconds took, bool has_failed);
  /// Returns a sentence for each goal that more than 1 % of the recent requests have missed.
  std::vector<std::string> warnings();

private:
  struct counts {
    std::uint64_t all = 0, late = 0;
  };
  struct tally {
    time limit{};
    counts current{}, earlier{};
  };
  void turn_window();

  std::function<time()> now_;
  std::shared_ptr<metrics> counts_;
  std::mutex guard_;
  std::int64_t window_number_ = 0;
  std::map<std::pair<std::string, bool>, tally> tallies_;
};

}  // namespace dunlin
