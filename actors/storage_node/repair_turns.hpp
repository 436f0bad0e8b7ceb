/// REPAIR TURNS: what the halves of the repair actor know of each other. Internal to it.
#pragma once

#include "actors/storage_node/repair.hpp"
#include "messages/classes/classes.hpp"

namespace dunlin::repairing {

using self_pointer = repair_actor::stateful_pointer<repair_state>;

inline std::chrono::nanoseconds now(self_pointer self) {
  return self->clock().now().time_since_epoch();
}

/// Begins what is due, and arms the timer for the rest.
void work(self_pointer self);

/// One page: whole here, else from whoever has it. repair_fetching.cpp
void mend(self_pointer self, const repair_core::fetch& what);
void end(self_pointer self, const repair_core::fetch& what, repair_core::outcome how,
         std::uint64_t bytes = 0);
/// Stores the page and ends its repair. `cost` is what was fetched for it.
void store(self_pointer self, const repair_core::fetch& what, const page_answer& answer,
           std::uint64_t cost);
/// All nodes have answered, and they cannot give the page. Repair keeps trying.
void note_unrepairable(self_pointer self, const std::string& page, bool is_damaged);

/// Computes a fragment from the other columns. repair_rebuilding.cpp
void rebuild(self_pointer self, const repair_core::fetch& what);

/// One question of a comparison. repair_comparing.cpp
void compare(self_pointer self, const compare_core::question& what);
void look_for_peers(self_pointer self);

/// Compares a page with the copy of the next node of its set. repair_contents.cpp
void compare_content(self_pointer self, const checked_page& own);
/// Checks whether a difference is still there, and keeps the node's status up to date.
void review_differing(self_pointer self);

}  // namespace dunlin::repairing
