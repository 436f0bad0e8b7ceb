#include "runtime/scheduling/shared_queues.hpp"

#include "runtime/scheduling/long_turn.hpp"

namespace dunlin::scheduling {

present_worker& of_this_thread() {
  thread_local present_worker present;
  return present;
}

void others_may_go_on() {
  const auto& [queues, number] = of_this_thread();
  if (queues != nullptr) queues->share(number);
  turns_here::on_long_turn();
}

std::size_t job_queues::queue::push(job one) {
  const auto lock = std::scoped_lock{guard_};
  jobs_.push_back(one);
  return size_ = jobs_.size();
}

job_queues::job job_queues::queue::take() {
  if (size_ == 0) return nullptr;
  const auto lock = std::scoped_lock{guard_};
  if (jobs_.empty()) return nullptr;
  auto* one = jobs_.front();
  jobs_.pop_front();
  size_ = jobs_.size();
  return one;
}

/// Whoever is awake looks at all queues before it sleeps, so this is needed only to have more
/// workers at work.
void job_queues::wake_one() {
  if (sleeping_ == 0) return;
  auto lock = std::unique_lock{sleep_guard_};
  if (sleeping_ == 0) return;
  --sleeping_;
  ++woken_;
  lock.unlock();
  work_.notify_one();
}

void job_queues::push(job one) {
  shared_.push(one);
  wake_one();
}

void job_queues::push_own(std::size_t worker, job one) {
  if (own_[worker].jobs.push(one) > own_max) wake_one();
}

void job_queues::share(std::size_t worker) {
  if (own_[worker].jobs.size() > 0) wake_one();
}

job_queues::queue* job_queues::next_source() {
  if (shared_.size() > 0) return &shared_;
  queue* longest = nullptr;
  std::size_t most = 0;
  for (auto& own : own_)
    if (const auto size = own.jobs.size(); size > most) {
      most = size;
      longest = &own.jobs;
    }
  return longest;
}

job_queues::job job_queues::take(std::size_t worker) {
  auto& own = own_[worker];
  // Two actors that keep each other busy must not keep the rest waiting.
  if (own.streak < own_streak_max || shared_.size() == 0)
    if (auto* one = own.jobs.take()) {
      ++own.streak;
      return one;
    }
  own.streak = 0;
  auto* source = next_source();
  return source ? source->take() : nullptr;
}

job_queues::job job_queues::pop(std::size_t worker) {
  for (;;) {
    if (auto* one = take(worker)) return one;
    auto lock = std::unique_lock{sleep_guard_};
    // A thread that adds a job either sees this count, or has its job seen by the next line.
    ++sleeping_;
    if (next_source()) {
      --sleeping_;
      continue;
    }
    work_.wait(lock, [this] { return woken_ > 0; });
    --woken_;
  }
}

std::deque<job_queues::job> job_queues::drain() {
  std::deque<job> all;
  while (auto* source = next_source())
    if (auto* one = source->take()) all.push_back(one);
  return all;
}

}  // namespace dunlin::scheduling
