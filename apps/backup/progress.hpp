/// PROGRESS of a long task, with an estimate of the time that remains. Thread safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

namespace dunlin::backup {

/// Rounds up: "about 40 s left", "about 12 min left" or "about 3 h 5 min left".
std::string time_left(std::chrono::duration<double> time);

class progress {
public:
  /// `show` gets a line at most every `interval`.
  progress(std::function<std::chrono::milliseconds()> now,
           std::function<void(const std::string&)> show, std::chrono::milliseconds interval)
      : now_{std::move(now)}, show_{std::move(show)}, interval_{interval} {}

  /// Adds to the total. The rate is measured from the last of these calls.
  void expect(std::uint64_t versions, std::uint64_t bytes);
  void advance(std::uint64_t versions, std::uint64_t bytes);

private:
  struct work {
    std::uint64_t versions = 0, bytes = 0;
    double cost() const;
  };

  std::function<std::chrono::milliseconds()> now_;
  std::function<void(const std::string&)> show_;
  std::chrono::milliseconds interval_, began_{}, shown_{};
  std::mutex guard_;
  work total_, done_;
};

}  // namespace dunlin::backup
