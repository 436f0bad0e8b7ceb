/// DISK WATCH: whether the log has left a replica's oldest step without an answer for too long. A
/// disk that hangs fails no call: nothing comes back at all. Pure.
#pragma once

#include <chrono>
#include <cstdint>

namespace dunlin {

class disk_watch {
public:
  using time = std::chrono::milliseconds;

  /// `oldest`: the token of the oldest step that the log has; 0: it has none. True: is_silent() has
  /// changed.
  bool look(std::uint64_t oldest, time now, time silence_max) {
    if (oldest == 0 || oldest != oldest_) since_ = now;
    oldest_ = oldest;
    const auto before = silent_;
    silent_ = now - since_ >= silence_max;
    return silent_ != before;
  }

  bool is_silent() const { return silent_; }

private:
  std::uint64_t oldest_ = 0;
  time since_{};
  bool silent_ = false;
};

}  // namespace dunlin
