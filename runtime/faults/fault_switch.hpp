/// FAULT SWITCH: what a real node's ports do wrong on purpose, and the thread that lets through
/// what they have held back (docs/decisions/0024). The thread begins with the first fault.
#pragma once

#include "messages/vocabulary.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <thread>

namespace dunlin::faults {

struct port_faults {
  std::set<node_id> cut;
  std::map<node_id, std::chrono::milliseconds> delays;  ///< of each direction
  bool disk_full = false;
};

/// Thread safe.
class fault_switch {
public:
  using work = std::function<void()>;
  /// Of what is held for one peer.
  static constexpr std::size_t held_bytes_max = 64u << 20;

  ~fault_switch() { stop(); }

  void set(port_faults wrong);
  /// Forgets what is held, and holds nothing again.
  void stop();

  /// No link has a fault and nothing is held: all may pass. Takes no lock.
  bool calm() const { return calm_.load(std::memory_order_acquire); }
  bool disk_full() const { return disk_full_; }
  bool is_cut(const node_id& peer) const;
  std::chrono::milliseconds delay(const node_id& peer) const;

  /// Runs `what` on the switch's thread when the way to `peer` lets it pass, after all that was
  /// held for that peer before. False: too much is held, and it never runs.
  bool hold(const node_id& peer, std::size_t bytes, work what);
  /// Runs `what` on the switch's thread, cut or not.
  void after(std::chrono::milliseconds wait, work what);

private:
  using time = std::chrono::steady_clock::time_point;
  struct held {
    time due;
    std::size_t bytes = 0;
    work what;
  };
  struct line {
    std::deque<held> waiting;
    std::size_t bytes = 0;
  };

  void wake();
  void run();
  /// Null: nothing is due before `next`, which is set where something waits.
  work take_due(std::optional<time>& next);

  mutable std::mutex guard_;
  std::condition_variable changed_;
  port_faults wrong_;
  std::map<node_id, line> lines_;
  std::multimap<time, work> timers_;
  std::atomic<bool> calm_{true}, disk_full_{false};
  bool stopped_ = false;
  std::thread thread_;
};

}  // namespace dunlin::faults
