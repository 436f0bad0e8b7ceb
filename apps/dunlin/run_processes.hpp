/// RUN PROCESSES: each run of a scenario in a process of its own. A broken invariant ends a
/// process, and no limit of Lua's counts inside a pattern match: both must be a failed run, not a
/// lost one.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace dunlin::commands {

struct seed_runs {
  std::uint64_t first = 0, count = 1;
  unsigned jobs = 1;
  std::chrono::seconds cpu_max{300};  ///< of each
  /// In the child; answers its exit code.
  std::function<int(std::uint64_t seed)> run;
};

struct failed_run {
  std::uint64_t seed = 0;
  int code = 1;
  std::string output;  ///< of one of many; a single run has written to stdout itself
};

struct runs_outcome {
  std::uint64_t passed = 0;
  std::optional<failed_run> first_failure;  ///< of the lowest seed; no further ones are begun
};

/// The caller has one thread, and counts interrupts: they are passed on.
runs_outcome run_in_processes(const seed_runs& wish);

}  // namespace dunlin::commands
