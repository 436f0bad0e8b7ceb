/// TURNS HERE: a thread that brings a message runs the actors that it has made runnable, and their
/// successors. Most turns take less time than waking a worker (docs/decisions/0014).
#pragma once

#include <caf/fwd.hpp>

#include <chrono>

namespace dunlin::scheduling {

class job_queues;

/// While it exists, its thread wakes no worker for the actors that become runnable. They
/// wait for run(), in a queue from which any worker that is awake may take them. It has no effect
/// in a simulation.
class turns_here {
public:
  static constexpr std::chrono::microseconds usual_budget{3000};

  turns_here();
  turns_here(const turns_here&) = delete;
  turns_here& operator=(const turns_here&) = delete;
  ~turns_here();

  /// Returns the queues in which actors wait for this thread, or null.
  job_queues* waiting() const { return queues_; }
  /// While it is paused, actors go to the workers at once.
  void pause(bool yes) { is_paused_ = yes; }
  /// The caller must hold no lock. No turn begins after the budget, and the workers take the rest.
  void run(std::chrono::microseconds budget = usual_budget);
  /// The workers take all that waits.
  void leave();

  // ---- for the scheduler ----

  /// Returns false if the calling thread takes no turns of this system now.
  static bool take(caf::actor_system& system, job_queues& queues, caf::resumable* job);
  static void on_long_turn();

private:
  caf::actor_system* system_ = nullptr;
  job_queues* queues_ = nullptr;
  bool is_paused_ = false;
};

}  // namespace dunlin::scheduling
