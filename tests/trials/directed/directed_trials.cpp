#include "tests/trials/directed/directed_trials.hpp"

#include "tests/trials/directed/scripts.hpp"
#include "tests/trials/directed/steps.hpp"

#include <array>
#include <stdexcept>

namespace dunlin::testkit {

void run_directed_trial(std::uint64_t seed, findings& found) {
  using namespace directed;
  using namespace std::chrono_literals;
  constexpr std::array scripts{
      commit_before_fence,         return_with_last_copies, change_unheard_after_split,
      retry_after_split,           write_while_closing,     return_with_some_pages,
      crash_while_draining_a_disk, forget_many_objects,     change_behind_a_backup,
      change_during_fetch,         grant_unheard,           enable_versions_after_split,
      elect_with_an_empty_disk,    replace_a_slow_voter};
  static_assert(scripts.size() == directed_trials);
  if (seed % directed_period >= directed_trials) return;
  virtual_cluster cluster{seed, small_cluster()};
  try {
    cluster.start_all();
    require(cluster.wait_until_ready(20s), "start its cluster");
    put(cluster, "a1", "/work");
    cluster.time().run_for(2s);
    scripts.at(seed % directed_period)(cluster, found);
  } catch (const std::runtime_error& problem) {
    found.add("progress", problem.what());
  }
  found.add_all("raft", cluster.violations());
}

}  // namespace dunlin::testkit
