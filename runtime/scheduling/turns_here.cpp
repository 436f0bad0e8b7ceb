#include "runtime/scheduling/turns_here.hpp"

#include "runtime/scheduling/shared_queues.hpp"

#include <caf/scoped_execution_unit.hpp>

#include <utility>

namespace dunlin::scheduling {

namespace {

/// An actor with a longer mailbox goes on at a worker.
constexpr std::size_t messages_per_turn = 32;

thread_local turns_here* present_turns = nullptr;

}  // namespace

turns_here::turns_here() {
  if (present_turns == nullptr && of_this_thread().queues == nullptr) present_turns = this;
}

turns_here::~turns_here() {
  if (present_turns == this) present_turns = nullptr;
  leave();
}

bool turns_here::take(caf::actor_system& system, job_queues& queues, caf::resumable* job) {
  auto* here = present_turns;
  if (here == nullptr || here->is_paused_ || (here->queues_ != nullptr && here->queues_ != &queues))
    return false;
  here->system_ = &system;
  here->queues_ = &queues;
  queues.push_for_guest(job);
  return true;
}

void turns_here::on_long_turn() {
  const auto* here = present_turns;
  if (here != nullptr && here->queues_ != nullptr) here->queues_->share(here->queues_->guests());
}

void turns_here::run(std::chrono::microseconds budget) {
  if (queues_ == nullptr) return;
  caf::scoped_execution_unit context{system_};
  const auto end = std::chrono::steady_clock::now() + budget;
  while (auto* job = queues_->take_for_guest()) {
    const auto messages = show_turn(job) ? 1 : messages_per_turn;
    const metered_turn turn(job);
    // A runnable actor holds a reference to itself.
    if (job->resume(&context, messages) == caf::resumable::resume_later)
      queues_->push(job);
    else
      caf::intrusive_ptr_release(job);
    if (std::chrono::steady_clock::now() >= end) break;
  }
  leave();
}

void turns_here::leave() {
  if (auto* queues = std::exchange(queues_, nullptr)) queues->share(queues->guests());
}

}  // namespace dunlin::scheduling
