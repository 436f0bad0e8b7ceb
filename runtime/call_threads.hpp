/// CALL THREADS: runs blocking calls to other servers, each on a thread of its own, up to a limit.
/// The destructor waits for them, so a call must have a deadline and must not own this object.
#pragma once

#include <algorithm>
#include <functional>
#include <future>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace dunlin {

class call_threads {
public:
  call_threads(std::size_t most, std::size_t most_of_one_caller)
      : most_(most), most_of_one_caller_(most_of_one_caller) {}

  /// Returns an invalid future if a limit is reached. Dropping the future does not block.
  template <class Call>
  std::future<std::invoke_result_t<Call>> start(const std::string& caller, Call call) {
    const std::scoped_lock held{guard_};
    std::erase_if(running_, [](const running& one) { return is_ready(one.thread); });
    const auto own = std::ranges::count(running_, caller, &running::caller);
    if (running_.size() >= most_ || static_cast<std::size_t>(own) >= most_of_one_caller_) return {};
    std::packaged_task<std::invoke_result_t<Call>()> task(std::move(call));
    auto result = task.get_future();
    // What the call has captured must not stay until the thread's entry is erased.
    auto run = [task = std::move(task)]() mutable { std::exchange(task, {})(); };
    try {
      running_.push_back({caller, std::async(std::launch::async, std::move(run))});
    } catch (const std::system_error&) {
      return {};  // the process may not have another thread
    }
    return result;
  }

  template <class Result>
  static bool is_ready(const std::future<Result>& call) {
    return call.valid() && call.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  }

private:
  struct running {
    std::string caller;
    std::future<void> thread;
  };

  const std::size_t most_, most_of_one_caller_;
  std::mutex guard_;
  std::vector<running> running_;
};

}  // namespace dunlin
