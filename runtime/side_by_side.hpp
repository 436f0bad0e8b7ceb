/// SIDE BY SIDE: runs many jobs of one coroutine concurrently, inside the same actor.
#pragma once

#include "runtime/task.hpp"

#include <vector>

namespace dunlin::coro {

namespace detail {

/// Suspends a worker for good before it calls `done`, which may destroy the worker.
struct last_word : std::suspend_always {
  explicit last_word(async<bool>::resume& given) : done(given) {}
  void await_suspend(std::coroutine_handle<>) const { std::exchange(done, nullptr)(true); }

  async<bool>::resume& done;
};

}  // namespace detail

/// Runs job(0) to job(count - 1), at most 16 at a time. After a failure it starts no further job,
/// waits for the running ones, and throws that failure.
inline task<void> side_by_side(std::size_t count, std::function<task<void>(std::size_t)> job) {
  std::size_t next = 0, running = 0;
  async<bool>::resume on_last;
  std::exception_ptr failure;
  const auto work = [&]() -> task<void> {
    ++running;
    try {
      while (next < count && !failure)
        co_await job(next++);
    } catch (...) {
      failure = std::current_exception();
    }
    if (--running == 0 && on_last) co_await detail::last_word{on_last};
  };
  std::vector<task<void>> workers;
  while (next < count && workers.size() < 16)
    workers.emplace_back(work()).start();
  async<bool> all_ended([&](auto done) { on_last = std::move(done); });
  if (running > 0) co_await all_ended;
  if (failure) std::rethrow_exception(failure);
}

}  // namespace dunlin::coro
