/// DELIVERY CORE: decides when each event of one partition goes to one target. An event waits until
/// the target has taken all earlier events of its key. A key that fails holds up no other.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::events {

class delivery_core {
public:
  using time = std::chrono::milliseconds;
  using position = std::string;

  static constexpr std::size_t in_flight_max = 64, read_ahead = 256, held_max = 4096;
  static constexpr time pause_min{100}, pause_max{30'000}, refused_pause{60'000};

  /// Returns how many more events should be read now.
  std::size_t room() const;
  /// Events come in the order of their positions. One that is held already is not sent twice.
  void add(const position& at, std::uint64_t key);
  /// Drops all events that are not in flight, because they will be read again if they still exist.
  void rewind();
  bool holds(const position& at) const { return held_.contains(at); }

  /// Returns an event that is to be sent now.
  std::optional<position> next(time now);
  void on_taken(const position& at);
  void on_failed(time now, const position& at, bool is_refused);
  std::optional<time> next_wake(time now) const;

private:
  struct event {
    std::uint64_t key = 0;
    bool in_flight = false, is_doubted = false;  ///< the latter: not read again since a rewind
    time pause{};                                ///< after its last failure
  };

  void remove(const position& at);

  std::map<position, event> held_;
  std::map<std::uint64_t, std::deque<position>> by_key_;
  std::deque<position> ready_;
  std::multimap<time, position> paused_;
  std::size_t in_flight_ = 0;
  time outage_pause_{}, resume_at_{};  ///< during an outage, one event at a time probes the target
};

}  // namespace dunlin::events
