#include <gtest/gtest.h>
#include <iostream>
#include "tests/trials/trial.hpp"
TEST(TemporaryTrial, DISABLED_Seed) {
  const auto report =
      dunlin::testkit::run_trial({.seed = std::stoull(getenv("SEED")), .seconds = 30, .regions = getenv("REGIONS") != nullptr});
  std::cout << "vault " << report.knobs.size() << " ops " << report.operations << "\n";
  for (const auto& one : report.failures)
    ADD_FAILURE() << one;
}
