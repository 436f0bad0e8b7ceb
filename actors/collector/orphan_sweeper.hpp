/// State of the orphan sweeper. Internal to the collectors.
#pragma once

#include "actors/collector/collector.hpp"
#include "actors/collector/collector_plan.hpp"
#include "actors/collector/named_parts.hpp"
#include "actors/collector/rounds.hpp"
#include "actors/collector/sweep_batch.hpp"
#include "actors/collector/sweep_ledger.hpp"

#include <optional>

namespace dunlin {

struct orphan_sweeper_state {
  collector_options options;
  collector::rounds rounds;
  collector::sweep_ledger ledger;
  std::optional<std::string> kept;  ///< of what it has heard; none: not recalled yet
  bool failed = false;
  std::uint64_t freed = 0;  ///< pages, in this sweep
  std::chrono::milliseconds begun{};
  std::optional<std::chrono::milliseconds> last_begun;  ///< of the last one that was whole

  bool sweeping = false;
  std::vector<std::uint32_t> sets;  ///< the last one is being listed
  std::string after;                ///< in its pages
  std::string last_item;            ///< of the list before, serialized

  // A batch takes several lists, also of several sets.
  collector::sweep_batch batch;
  std::chrono::milliseconds batch_begun{};
  std::set<std::string> old_in_batch;       ///< pages that were old enough for the last sweep
  std::vector<collector::held_item> items;  ///< that need their own query; the last one is at work
  std::uint32_t parts_after = 0;            ///< in the parts of its upload
  v1::ListPagesReply headers;               ///< of its unnamed pages, as far as they have been read
  collector::named_parts parts;             ///< of the uploads in `parts_set`
  std::optional<std::uint32_t> parts_set;
};

}  // namespace dunlin
