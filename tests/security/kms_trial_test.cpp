#include <gtest/gtest.h>
#include <iostream>
#include "tests/trials/trial.hpp"
TEST(TemporaryTrial, DISABLED_Seed) {
  const auto report =
      dunlin::testkit::run_trial({.seed = std::stoull(getenv("SEED")), .seconds = 30});
  std::cout << "vault " << report.knobs.at("vault") << " ops " << report.operations << "\n";
  for (const auto& one : report.failures)
    ADD_FAILURE() << one;
}
