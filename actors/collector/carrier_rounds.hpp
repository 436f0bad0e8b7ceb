/// CARRIER ROUNDS: one walk through the pages of one replica set. Internal to the carrier.
#pragma once

#include "actors/collector/carrier.hpp"
#include "actors/collector/carrier_plan.hpp"
#include "runtime/jobs/context.hpp"

#include <functional>
#include <string>

namespace dunlin::collector {

using carrier_shell = carrier_actor::extend<caf::reacts_to<errand_turn>>;

struct carrier_round {
  jobs::context& work;
  const carrier_options& options;
  carrying job;
  std::function<bool()> goes_on;  ///< asked between two lists of pages
  /// The node has left the set just now, for one that has fetched all pages whole.
  bool handed_over = false;
};

/// Throws `jobs::failure`, whose text is empty if other work has become more urgent.
coro::task<void> carry(carrier_round round);

}  // namespace dunlin::collector
