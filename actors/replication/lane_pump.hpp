/// LANE PUMP: ships the pending keys of one lane, the oldest first and in several batches at once.
/// No key is in two batches, and a key that fails holds up no other.
#pragma once

#include "actors/replication/cargo.hpp"
#include "actors/replication/job.hpp"

namespace dunlin::replication {

/// It may drop the last entries of a parcel, which then stay pending.
using delivery = std::function<task<verdicts>(PieceReply& fetched)>;

/// `prepare` runs before each batch is read. The pump ends with its job.
void start_pump(const job_ptr& work, const std::string& lane,
                std::function<task<delivery>()> prepare);

/// Tells the source what became of the parcels, which it has read in the piece of `key`.
task<void> send_receipts(job& work, const std::string& lane, const std::string& key,
                         const PieceReply& fetched, const verdicts& said);

/// Returns the next pause of a task that polls. Clients wait for some pairs.
milliseconds next_pause(const Pair& pair, milliseconds last, bool found_work);

}  // namespace dunlin::replication
