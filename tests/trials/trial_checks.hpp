/// TRIAL CHECKS: what a trial judges once its faults have ended. Each adds to the findings of the
/// mix.
#pragma once

#include "tests/trials/trial_mix.hpp"

namespace dunlin::testkit {

inline constexpr std::uint32_t full_seconds = 60;  // shorter trials promise no number of operations
inline constexpr std::uint64_t operations_min = 200;

void await_moves(trial_mix& mix);
/// A node answers within 30 s. A session waits longer, so that it hears what a node has to say:
/// for one that died in silence, and at each try; and a balancer may ask a second node meanwhile.
void check_times(trial_mix& mix);
void check_answers(trial_mix& mix);
/// Last of those that make requests: nothing changes any more.
void check_coherence(trial_mix& mix);
void check_rest(trial_mix& mix);

}  // namespace dunlin::testkit
