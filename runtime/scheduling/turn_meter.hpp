/// TURN METER: the CPU time of single actors, which the times of the workers' threads do not show.
/// It times a random sample of the turns, and none until somebody has asked about an actor.
#pragma once

#include <caf/fwd.hpp>

#include <chrono>
#include <optional>

namespace dunlin::scheduling {

/// It makes a system call.
std::chrono::nanoseconds cpu_time_of_thread();

/// Estimates the CPU time of an actor since the first call, or since its start if it has a thread
/// of its own. It must be called in a turn of the actor. The time stays zero in a simulation.
std::chrono::nanoseconds cpu_time_of(caf::scheduled_actor& actor);

/// Whoever resumes an actor keeps one of these during the turn.
class metered_turn {
public:
  explicit metered_turn(caf::resumable* job);
  metered_turn(const metered_turn&) = delete;
  metered_turn& operator=(const metered_turn&) = delete;
  ~metered_turn();

private:
  caf::resumable* job_;
  std::optional<std::chrono::nanoseconds> began_;  // nothing: the turn is not in the sample
};

}  // namespace dunlin::scheduling
