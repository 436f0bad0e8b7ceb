#pragma once

#include "runtime/observe/reached.hpp"
#include "tests/trials/findings.hpp"
#include "tests/trials/trial_report.hpp"

#include <functional>

namespace dunlin::testkit {

/// Runs a trial that builds its own world, and that `dunlin-soak --NAME` selects. An exception from
/// `body` becomes a finding of `checker`.
inline trial_report run_separate_trial(std::uint64_t seed, const char* name, const char* checker,
                                       const std::function<void(findings&, trial_report&)>& body) {
  trial_report report{.seed = seed, .knobs = {{"trial", name}}};
  findings found;
  auto before = reached_places();
  try {
    body(found, report);
  } catch (const std::exception& problem) {
    found.add(checker, problem.what());
  }
  report.failures = found.all();
  for (const auto& [place, times] : reached_places())
    report.reached[place] = times - before[place];
  return report;
}

}  // namespace dunlin::testkit
