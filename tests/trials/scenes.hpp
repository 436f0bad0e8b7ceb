/// SCENES: the short trials that a seed runs before its full mix, each in a world of its own.
#pragma once

#include "tests/trials/findings.hpp"
#include "tests/trials/trial_report.hpp"

#include <cstdint>

namespace dunlin::testkit {

/// Runs the seed's scripted scenes, and its trial with two regions or with tenants if it has one.
findings run_opening_trials(std::uint64_t seed);

/// Runs only the scripted scenes, as `dunlin-soak --scenes` does.
trial_report run_scenes_alone(std::uint64_t seed);

}  // namespace dunlin::testkit
