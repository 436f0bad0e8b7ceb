/// READ TURNS: decides which disk thread serves which read, and when. Clients' reads go in the
/// order of the read queue. Background reads take what clients leave, and a small share. Pure.
#pragma once

#include "actors/storage_node/client_activity.hpp"
#include "actors/storage_node/read_queue.hpp"

#include <deque>
#include <functional>
#include <memory>

namespace dunlin {

class read_turns {
public:
  using time = std::chrono::nanoseconds;

  struct turn {
    std::uint64_t id = 0;
    std::size_t reader = 0;
    bool overtakes = false;
  };

  /// While clients keep the disk busy, a background read follows this many of theirs.
  static constexpr std::uint32_t client_turns_max = 8;

  /// A reader is silent when it has had work for `silence_max`, and has finished none.
  read_turns(std::size_t readers, read_queue::settings order, time silence_max,
             std::shared_ptr<client_activity> clients);

  /// Returns false if the read is refused.
  bool add(const read_queue::read& wish);
  void add_background(std::uint64_t id) { background_.push_back(id); }

  /// Returns the next read to start. It drops those that are no longer wanted.
  std::optional<turn> take(time now, const std::function<bool(std::uint64_t)>& is_wanted);
  /// The reader has finished its oldest read. Returns the rest after which take() is due again.
  std::chrono::milliseconds on_done(std::size_t reader, time now);

  bool is_silent(std::size_t reader, time now) const;
  bool are_all_silent(time now) const;

private:
  struct reader_state {
    std::deque<bool> given;  ///< true for a background read; the first one is running
    time since{};
  };

  std::optional<std::size_t> least_busy(time now) const;
  std::optional<std::size_t> reader_for_background(time now) const;
  turn give(turn next, bool is_background, time now);

  read_queue order_;
  std::deque<std::uint64_t> background_;
  std::vector<reader_state> readers_;
  time silence_max_;
  std::shared_ptr<client_activity> clients_;
  std::size_t background_given_ = 0;
  std::uint32_t client_turns_ = 0;  ///< since the last background read
  time rest_until_ = time::min();
};

}  // namespace dunlin
