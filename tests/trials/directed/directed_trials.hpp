/// DIRECTED TRIALS: short scripts on a small cluster of their own. Each leads to a moment that
/// random faults almost never reach; the seed still decides the order of all turns.
#pragma once

#include "tests/trials/findings.hpp"

#include <cstdint>

namespace dunlin::testkit {

/// The first `directed_trials` of every `directed_period` seeds have one each.
inline constexpr std::uint64_t directed_trials = 14, directed_period = 30;

/// Does nothing for a seed that has none.
void run_directed_trial(std::uint64_t seed, findings& found);

}  // namespace dunlin::testkit
