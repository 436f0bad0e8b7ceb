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

  /// It stays in its turn until the test ends.
  caf::actor blocker(std::promise<std::thread::id>& entered, const caf::actor& told_before) {
    all.push_back(system->spawn<caf::lazy_init>(
        [&entered, told_before, until = ended](caf::event_based_actor* self) -> caf::behavior {
          return {[&entered, told_before, until, self](int number) {
            if (told_before) self->send(told_before, number);
            entered.set_value(std::this_thread::get_id());
            until.wait();
          }};
        }));
    return all.back();
  }

  static std::thread::id value(std::promise<std::thread::id>& of) {
    auto waiting = of.get_future();
    EXPECT_EQ(waiting.wait_for(5s), std::future_status::ready);
    return waiting.get();
  }

  caf::actor_system_config config;
  std::unique_ptr<caf::actor_system> system;
  std::vector<caf::actor> all;
  std::promise<void> end;
  std::shared_future<void> ended = end.get_future().share();
};

TEST_F(TurnsHere, TheReceiverAndItsSuccessorsTakeTheirTurnOnThisThread) {
  // The workers are kept busy, because they may take a waiting actor while they are awake.
  std::array<std::promise<std::thread::id>, 2> workers;
  for (auto& one : workers) {
    caf::anon_send(blocker(one, {}), 1);
    value(one);
  }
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

TEST_F(TurnsHere, BlockedTurnsStopNeitherTheInputNorWhatTheyHaveSent) {
  inputs port;
  auto threads =
      start_input_threads(1, "port", [&](bool may_wait) { return port.handle_one(may_wait); });
  std::array<std::promise<std::thread::id>, 4> entered;
  std::promise<std::thread::id> told, handled;
  port.add([first = blocker(entered[0], teller(told))] { caf::anon_send(first, 1); });
  value(entered[0]);
  value(told);
  for (std::size_t i = 1; i < entered.size(); ++i)
    port.add([next = blocker(entered[i], {})] { caf::anon_send(next, 1); });
  port.add([&] { handled.set_value(std::this_thread::get_id()); });
  value(handled);
  end.set_value();
  for (std::size_t i = 1; i < entered.size(); ++i)
    value(entered[i]);
  port.add(nullptr);
  for (auto& one : threads)
    one.join();
}

}  // namespace
}  // namespace dunlin::scheduling
