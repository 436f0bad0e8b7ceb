#include "runtime/scheduling/turn_watch.hpp"

#include <caf/actor_cast.hpp>
#include <caf/scheduled_actor.hpp>

#include <atomic>
#include <map>
#include <mutex>
#include <utility>

namespace dunlin::scheduling {

namespace {

std::atomic<std::size_t> watches_open{0};
std::mutex watches_guard;
std::multimap<caf::resumable*, const turn_watch*> all_watches;

}  // namespace

turn_watch::turn_watch(caf::actor_addr whom, listener sees)
    : whom_{std::move(whom)}, sees_{std::move(sees)} {
  const auto alive = caf::actor_cast<caf::strong_actor_ptr>(whom_);
  job_ = alive ? dynamic_cast<caf::scheduled_actor*>(alive->get()) : nullptr;
  if (!job_) return;
  const std::scoped_lock held{watches_guard};
  all_watches.emplace(job_, this);
  ++watches_open;
}

turn_watch::~turn_watch() {
  if (!job_) return;
  const std::scoped_lock held{watches_guard};
  std::erase_if(all_watches, [this](const auto& one) { return one.second == this; });
  --watches_open;
}

bool show_turn(caf::resumable* next) {
  if (watches_open.load(std::memory_order_relaxed) == 0) return false;
  const std::scoped_lock held{watches_guard};
  const auto [first, last] = all_watches.equal_range(next);
  if (first == last) return false;
  auto& mailbox = static_cast<caf::scheduled_actor*>(next)->mailbox();
  if (const auto* mail = mailbox.closed() ? nullptr : mailbox.peek())
    for (auto one = first; one != last; ++one)
      one->second->sees_(*mail);
  return true;
}

}  // namespace dunlin::scheduling
