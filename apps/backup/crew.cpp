#include "apps/backup/crew.hpp"

#include <utility>

namespace dunlin::backup {

crew::crew(std::size_t threads, std::function<void()> meanwhile)
    : meanwhile_{std::move(meanwhile)} {
  for (std::size_t i = 0; i < threads; ++i)
    threads_.emplace_back([this] { work(); });
}

crew::~crew() {
  const std::scoped_lock held{guard_};
  ends_ = true;
  has_job_.notify_all();
}

void crew::add(std::function<void()> job) {
  wait_until_open(2 * threads_.size());
  if (threads_.empty()) return job();
  const std::scoped_lock held{guard_};
  waiting_.push_back(std::move(job));
  ++open_;
  has_job_.notify_one();
}

void crew::finish() { wait_until_open(0); }

void crew::wait_until_open(std::size_t at_most) {
  for (auto reached = false; !reached;) {
    meanwhile_();
    std::unique_lock held{guard_};
    reached = has_done_.wait_for(held, std::chrono::seconds(1),
                                 [&] { return open_ <= at_most || failure_ != nullptr; });
    if (failure_) std::rethrow_exception(failure_);
  }
}

void crew::work() {
  std::unique_lock held{guard_};
  for (;;) {
    has_job_.wait(held, [this] { return ends_ || !waiting_.empty(); });
    if (ends_) return;
    const auto job = std::move(waiting_.front());
    waiting_.pop_front();
    held.unlock();
    std::exception_ptr thrown;
    try {
      job();
    } catch (...) {
      thrown = std::current_exception();
    }
    held.lock();
    if (!failure_) failure_ = thrown;
    --open_;
    has_done_.notify_one();
  }
}

}  // namespace dunlin::backup
