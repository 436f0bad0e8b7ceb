/// CREW: threads that do jobs for one who hands them out.
#pragma once

#include <condition_variable>
#include <deque>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace dunlin::backup {

class crew {
public:
  /// No threads: add() does the job. `meanwhile` is called with each job, and each second of
  /// waiting.
  crew(std::size_t threads, std::function<void()> meanwhile);
  /// Jobs that have not begun are dropped.
  ~crew();
  crew(const crew&) = delete;
  crew& operator=(const crew&) = delete;

  /// Both throw what a job has thrown.
  void add(std::function<void()> job);
  void finish();

private:
  void work();
  void wait_until_open(std::size_t at_most);

  std::function<void()> meanwhile_;
  std::mutex guard_;
  std::condition_variable has_job_, has_done_;
  std::deque<std::function<void()>> waiting_;
  std::size_t open_ = 0;
  std::exception_ptr failure_;
  bool ends_ = false;
  std::vector<std::jthread> threads_;
};

}  // namespace dunlin::backup
