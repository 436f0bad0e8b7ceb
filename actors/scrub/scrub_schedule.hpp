/// Decides when the next scrub of the whole cluster begins. Pure.
#pragma once

#include "messages/damage/damage.pb.h"

#include <chrono>
#include <optional>

namespace dunlin::damage {

struct scrub_facts {
  const Scrub* last = nullptr;  ///< of the cluster; null: there has been none
  Counts counts{};
  std::vector<std::string> lost_nodes{};  ///< sorted
  std::int64_t now_ms = 0;
  std::chrono::milliseconds uptime{};
  std::chrono::milliseconds interval{};     ///< of regular scrubs; zero: there are none
  std::chrono::milliseconds retry_pause{};  ///< at least
};

/// Returns why a scrub is due, if one is.
std::optional<Scrub::Cause> due_scrub(const scrub_facts& known);

}  // namespace dunlin::damage
