#include "runtime/scheduling/input_threads.hpp"

#include "runtime/monotonic.hpp"
#include "runtime/scheduling/shared_queues.hpp"
#include "runtime/scheduling/turn_meter.hpp"
#include "runtime/scheduling/turns_here.hpp"
#include "runtime/thread_name.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <utility>

namespace dunlin::scheduling {

namespace {

/// The spare replaces a thread that it finds in the same turns twice.
constexpr std::chrono::milliseconds look_interval{5};

/// Ready inputs are handled first, since actors work faster in batches.
constexpr int batch_inputs_max = 64;

/// Finds out whether its thread limits the node. It then leaves all turns to the workers.
class saturation {
public:
  bool is_saturated() {
    const auto now = monotonic_now();
    if (now - looked_at_ >= window) {
      const auto used = cpu_time_of_thread();
      if (4 * (used - std::exchange(used_, used)) > 3 * (now - looked_at_)) until_ = now + memory;
      looked_at_ = now;
    }
    return now < until_;
  }

private:
  static constexpr std::chrono::milliseconds window{20}, memory{500};
  decltype(monotonic_now()) looked_at_{}, until_{};
  std::chrono::nanoseconds used_{};
};

/// A thread needs one of the pool's permits to handle input.
class input_pool {
public:
  input_pool(int count, std::function<bool(bool)> handle_one)
      : handle_one_{std::move(handle_one)},
        members_(static_cast<std::size_t>(count) + 1),
        permits_{count} {}

  void run(std::size_t number) {
    auto& self = members_[number];
    turns_here turns;
    saturation load;
    while (await_permit())
      do {
        turns.pause(!has_spare_ || load.is_saturated());
        if (!handle_one_(true)) return end();
        for (int count = 1; count < batch_inputs_max && turns.waiting() != nullptr; ++count)
          if (!handle_one_(false)) break;
      } while (take_turns(self, turns));
  }

private:
  struct alignas(64) member {
    std::atomic<std::uint64_t> phase = 0;  ///< is odd while it takes turns and has a permit
    std::atomic<job_queues*> queues = nullptr;
    std::uint64_t seen = 0;  ///< its phase at the spare's last look
  };

  void end() {
    const std::scoped_lock lock(guard_);
    has_ended_ = true;
    changed_.notify_all();
  }

  /// Returns whether the thread still has its permit.
  bool take_turns(member& self, turns_here& turns) {
    if (!has_spare_) turns.leave();
    if (turns.waiting() == nullptr) return true;
    self.queues = turns.waiting();
    auto phase = ++self.phase;
    if (!is_watching_) {
      const std::scoped_lock lock(guard_);
      is_watching_ = true;
      changed_.notify_all();
    }
    turns.run();
    return self.phase.compare_exchange_strong(phase, phase + 1);
  }

  /// The caller holds the lock.
  void replace(member& busy, std::uint64_t phase) {
    if (phase % 2 == 0 || !busy.phase.compare_exchange_strong(phase, phase + 1)) return;
    auto& queues = *busy.queues.load();
    queues.share(queues.guests());
    has_spare_ = waiting_ > ++permits_;
    changed_.notify_all();
  }

  // An idle pool is not watched. A thread that begins turns either sees that, or is seen here.
  void look() {
    is_watching_ = false;
    for (auto& one : members_) {
      const std::uint64_t phase = one.phase;
      if (std::exchange(one.seen, phase) == phase)
        replace(one, phase);
      else
        is_watching_ = true;
    }
  }

  bool await_permit() {
    std::unique_lock lock(guard_);
    has_spare_ = ++waiting_ > permits_;
    while (permits_ == 0 && !has_ended_)
      if (!is_watching_)
        changed_.wait(lock);
      else if (changed_.wait_for(lock, look_interval) == std::cv_status::timeout)
        look();
    --waiting_;
    --permits_;
    return !has_ended_;
  }

  const std::function<bool(bool)> handle_one_;
  std::vector<member> members_;
  std::mutex guard_;  // of changing all that follows
  std::condition_variable changed_;
  int permits_;
  int waiting_ = 0;
  bool has_ended_ = false;
  std::atomic<bool> has_spare_ = false, is_watching_ = false;
};

}  // namespace

std::vector<std::thread> start_input_threads(int count, const std::string& name,
                                             std::function<bool(bool)> handle_one) {
  const auto pool = std::make_shared<input_pool>(count, std::move(handle_one));
  std::vector<std::thread> threads;
  for (std::size_t number = 0; std::cmp_less_equal(number, count); ++number)
    threads.emplace_back([pool, number, own = name + ' ' + std::to_string(number + 1)] {
      name_this_thread(own);
      pool->run(number);
    });
  return threads;
}

}  // namespace dunlin::scheduling
