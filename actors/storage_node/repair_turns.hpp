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
         std::uint64_t bytes = 0, std::uint32_t sources = 1);
/// Stores the page and ends its repair. For it, `sources` pages of its size were fetched.
void store(self_pointer self, const repair_core::fetch& what, const page_answer& answer,
           std::uint32_t sources);
/// Returns whether this node is not one of the set yet, and all that are can be reached.
bool is_spare(const repair_state& state, std::uint32_t replica_set);
/// All nodes have answered, and they cannot give the page. Repair keeps trying.
void note_unrepairable(self_pointer self, const std::string& page, bool is_damaged);

/// Computes a fragment from the other columns. repair_rebuilding.cpp
void rebuild(self_pointer self, const repair_core::fetch& what);

/// One question of a comparison. repair_comparing.cpp
void compare(self_pointer self, const compare_core::question& what);
void look_for_peers(self_pointer self);

/// Compares each page with the copy of the next node of its set. repair_contents.cpp
void compare_contents(self_pointer self, const checked_pages& own);
/// Sends the comparisons that wait, checks whether a difference is still there, and keeps the
/// node's status up to date.
void review_contents(self_pointer self);

}  // namespace dunlin::repairing
