// Turns of actors on a thread that is none of the scheduler's.
#include "runtime/scheduling/turns_here.hpp"
#include "runtime/scheduling/frugal_scheduler.hpp"
#include "runtime/scheduling/input_threads.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/send.hpp>

#include <gtest/gtest.h>

#include <array>
#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>
#include <thread>

namespace dunlin::scheduling {
namespace {

using namespace std::chrono_literals;

struct TurnsHere : ::testing::Test {
  TurnsHere() {
    use_frugal_scheduler(config, 2);
    system = std::make_unique<caf::actor_system>(config);
  }
  ~TurnsHere() override {
    for (const auto& one : all)
      caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    all.clear();
    system.reset();
  }

  /// Tells its thread, and then `next`.
  caf::actor teller(std::promise<std::thread::id>& thread, const caf::actor& next = {}) {
    all.push_back(system->spawn<caf::lazy_init>(
        [&thread, next](caf::event_based_actor* self) -> caf::behavior {
          return {[&thread, next, self](int number) {
            thread.set_value(std::this_thread::get_id());
            if (next) self->send(next, number);
          }};
        }));
    return all.back();
  }

  /// It stays in its turn until `end` is set.
  caf::actor blocker(std::promise<std::thread::id>& entered) {
    all.push_back(system->spawn<caf::lazy_init>(
        [&entered, until = ended](caf::event_based_actor*) -> caf::behavior {
          return {[&entered, until](int) {
            entered.set_value(std::this_thread::get_id());
            until.wait();
          }};
        }));
    return all.back();
  }

  /// A worker that is awake may take an actor that waits for another thread.
  void block_workers() {
    for (auto& one : workers) {
      caf::anon_send(blocker(one), 1);
      value(one);
    }
  }

  static std::thread::id value(std::promise<std::thread::id>& of) {
    auto waiting = of.get_future();
    if (waiting.wait_for(20s) == std::future_status::ready) return waiting.get();
    ADD_FAILURE() << "an actor has had no turn";
    return {};
  }

  caf::actor_system_config config;
  std::unique_ptr<caf::actor_system> system;
  std::vector<caf::actor> all;
  std::array<std::promise<std::thread::id>, 2> workers;
  std::promise<void> end;
  std::shared_future<void> ended = end.get_future().share();
};

TEST_F(TurnsHere, TheReceiverAndItsSuccessorsTakeTheirTurnOnThisThread) {
  block_workers();
  std::promise<std::thread::id> first, second;
  const auto receiver = teller(first, teller(second));
  turns_here turns;
  caf::anon_send(receiver, 1);
  turns.run(1h);
  end.set_value();
  EXPECT_EQ(value(first), std::this_thread::get_id());
  EXPECT_EQ(value(second), std::this_thread::get_id());
}

TEST_F(TurnsHere, WhatIsNotRunGoesToAWorker) {
  std::promise<std::thread::id> first;
  {
    const turns_here turns;
    caf::anon_send(teller(first), 1);
  }
  EXPECT_NE(value(first), std::this_thread::get_id());
}

TEST_F(TurnsHere, SuccessorsGoToAWorkerAfterTheBudget) {
  std::promise<std::thread::id> first, second;
  const auto receiver = teller(first, teller(second));
  turns_here turns;
  caf::anon_send(receiver, 1);
  turns.run(0us);
  EXPECT_NE(value(second), std::this_thread::get_id());
}

TEST_F(TurnsHere, ALongMailboxIsLeftToAWorker) {
  constexpr int messages = 100;
  std::promise<std::thread::id> last;
  all.push_back(system->spawn<caf::lazy_init>([&](caf::event_based_actor*) -> caf::behavior {
    return {[&](int number) {
      if (number == messages) last.set_value(std::this_thread::get_id());
    }};
  }));
  turns_here turns;
  for (int i = 1; i <= messages; ++i)
    caf::anon_send(all.back(), i);
  turns.run(1h);
  EXPECT_NE(value(last), std::this_thread::get_id());
}

/// Stands for a port. A null input ends its threads.
class inputs {
public:
  void add(std::function<void()> handler) {
    const std::scoped_lock lock(guard_);
    all_.push_back(std::move(handler));
    arrived_.notify_all();
  }
  bool handle_one(bool may_wait) {
    std::unique_lock lock(guard_);
    if (!may_wait && all_.empty()) return false;
    arrived_.wait(lock, [this] { return !all_.empty(); });
    const auto next = all_.front();
    if (!next) return false;
    all_.pop_front();
    lock.unlock();
    next();
    return true;
  }

private:
  std::mutex guard_;
  std::condition_variable arrived_;
  std::deque<std::function<void()>> all_;
};

TEST_F(TurnsHere, BlockedTurnsDoNotStopTheInput) {
  block_workers();
  inputs port;
  auto threads =
      start_input_threads(1, "port", [&](bool may_wait) { return port.handle_one(may_wait); });
  // A thread takes turns only once the spare has started.
  std::deque<std::promise<std::thread::id>> probes;
  do {
    port.add([probe = teller(probes.emplace_back())] { caf::anon_send(probe, 1); });
  } while (probes.back().get_future().wait_for(50ms) != std::future_status::ready &&
           probes.size() < 400);
  std::promise<std::thread::id> first, second, handled, handled_again;
  port.add([one = blocker(first)] { caf::anon_send(one, 1); });
  const auto blocked = value(first);
  port.add([one = blocker(second), &handled] {
    caf::anon_send(one, 1);
    handled.set_value(std::this_thread::get_id());
  });
  const auto spare = value(handled);
  EXPECT_NE(spare, blocked);
  port.add([&] { handled_again.set_value(std::this_thread::get_id()); });
  EXPECT_EQ(value(handled_again), spare);
  end.set_value();
  value(second);
  for (const auto& one : all)
    caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  system->await_all_actors_done();
  port.add(nullptr);
  for (auto& one : threads)
    one.join();
}

}  // namespace
}  // namespace dunlin::scheduling
