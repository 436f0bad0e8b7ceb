/// SHARED QUEUES: which runnable actor a worker takes next, and when a sleeping worker is woken.
/// Internal to the scheduler; the scheduling policy that CAF's workers are parameterized with.
#pragma once

#include "runtime/scheduling/turn_meter.hpp"
#include "runtime/scheduling/turn_watch.hpp"
#include "runtime/scheduling/turns_here.hpp"
#include "runtime/thread_name.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <vector>

namespace dunlin::scheduling {

/// All queues of one scheduler. Thread safe. Each queue has its own lock, so busy workers do not
/// wait for each other.
class job_queues {
public:
  using job = caf::resumable*;

  /// More in one worker's queue, and a sleeping worker is woken.
  static constexpr std::size_t own_max = 3;
  /// From its own queue in a row, before a worker looks at what came from elsewhere.
  static constexpr std::size_t own_streak_max = 16;

  explicit job_queues(std::size_t workers) : own_(workers + 1) {}

  /// All threads that take turns without being workers share the queue with this number.
  std::size_t guests() const { return own_.size() - 1; }
  /// It wakes nobody.
  void push_for_guest(job one) { own_.back().jobs.push(one); }
  /// Returns null if that queue is empty.
  job take_for_guest() { return own_.back().jobs.take(); }

  /// From a thread that is no worker, or from one that does not want it next.
  void push(job one);
  /// From `worker`'s present turn.
  void push_own(std::size_t worker, job one);
  /// Waits until there is one.
  job pop(std::size_t worker);
  /// `worker` is busy for a while: whoever sleeps takes over what waits in its queue.
  void share(std::size_t worker);
  /// All that waits, at the end.
  std::deque<job> drain();

private:
  class alignas(64) queue {
  public:
    /// Returns the new size.
    std::size_t push(job one);
    /// Returns null if the queue is empty.
    job take();
    std::size_t size() const { return size_; }

  private:
    std::mutex guard_;
    std::deque<job> jobs_;
    std::atomic<std::size_t> size_ = 0;
  };
  struct own_queue {
    queue jobs;
    std::size_t streak = 0;
  };

  /// Returns where a worker without jobs of its own finds one, or null.
  queue* next_source();
  job take(std::size_t worker);
  void wake_one();

  queue shared_;
  std::vector<own_queue> own_;             // by worker
  std::mutex sleep_guard_;                 // of changing the two below
  std::atomic<std::size_t> sleeping_ = 0;  // and not woken yet
  std::size_t woken_ = 0;  // tokens for those that sleep: a wake-up is never spent on nobody
  std::condition_variable work_;
};

/// The worker's queue that others_may_go_on() is about; null: this thread is no worker.
struct present_worker {
  job_queues* queues = nullptr;
  std::size_t number = 0;
};
present_worker& of_this_thread();

/// As caf::policy::work_sharing, on job_queues.
class shared_queues : public caf::policy::unprofiled {
public:
  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator* of)
        : queues(caf::get<std::size_t>(of->config(), "scheduler.max-threads")) {}
    job_queues queues;
  };
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
    worker_data(const worker_data&) {}
    std::optional<metered_turn> turn;
  };

  template <class Coordinator>
  void central_enqueue(Coordinator* self, caf::resumable* job) {
    if (!turns_here::take(self->system(), d(self).queues, job)) d(self).queues.push(job);
  }
  template <class Worker>
  void external_enqueue(Worker* self, caf::resumable* job) {
    d(self->parent()).queues.push(job);
  }
  template <class Worker>
  void internal_enqueue(Worker* self, caf::resumable* job) {
    d(self->parent()).queues.push_own(self->id(), job);
  }
  template <class Worker>
  void resume_job_later(Worker* self, caf::resumable* job) {
    d(self->parent()).queues.push(job);
  }
  template <class Worker>
  caf::resumable* dequeue(Worker* self) {
    auto& queues = d(self->parent()).queues;
    if (!of_this_thread().queues) name_this_thread("worker " + std::to_string(self->id() + 1));
    of_this_thread() = {&queues, self->id()};
    for (;;) {
      auto* job = queues.pop(self->id());
      if (!show_turn(job)) return job;
      // As the worker would, but for one message.
      if (job->resume(self, 1) == caf::resumable::resume_later)
        queues.push(job);
      else
        caf::intrusive_ptr_release(job);
    }
  }
  template <class Worker>
  void before_resume(Worker* self, caf::resumable* job) {
    d(self).turn.emplace(job);
  }
  template <class Worker>
  void after_resume(Worker* self, caf::resumable*) {
    d(self).turn.reset();
  }
  template <class Worker, class Visit>
  void foreach_resumable(Worker*, Visit) {}
  template <class Coordinator, class Visit>
  void foreach_central_resumable(Coordinator* self, Visit visit) {
    for (auto* job : d(self).queues.drain())
      visit(job);
  }
};

}  // namespace dunlin::scheduling
