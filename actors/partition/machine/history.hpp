/// HISTORY: how far a partition's undo log reaches, how a moment is wound back by it, and how it
/// goes with a range (docs/decisions/0037). Internal to the machine.
#pragma once

#include "actors/partition/machine/context.hpp"

#include <cstdint>

namespace dunlin::machine {

status::Status keep_history(context& at, std::int64_t keep_ms);
bool history_reaches(const context& at, std::int64_t time_ms);
/// Whether a version whose pages became garbage then can still be shown.
bool history_needs(const context& at, std::int64_t buried_ms);

/// After each entry of the Raft log, which has added so many to the undo log.
void age_history(context& at, std::size_t added);

/// A step of making the former rows of the moment that is held those of its time.
status::Status rewind(context& at);

/// With each page of a range, before its rows.
void take_history(context& at, const v1::RangePage& page);
/// A step of dropping the entries about other partitions' rows. True: that was the last.
bool tidy_history(context& at, v1::RangeState& ranges);

}  // namespace dunlin::machine
