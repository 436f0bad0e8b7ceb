/// FILE RACES: orders of events that random faults almost never produce, on local_files. Each
/// throws std::runtime_error or files::refusal if the outcome is wrong.
#pragma once

#include "tests/trials/findings.hpp"

#include <cstdint>

namespace dunlin::testkit {

/// Runs the file model, and compares S3 listings with it, page by page.
void race_model_and_listings(std::uint64_t seed);
/// Writes and truncations come between the read of a fold and its commit.
void race_folds(std::uint64_t seed);
/// Writes, holes, truncations, folds and packs come between the read of a pack and its commit, and
/// packs come within folds.
void race_packs(std::uint64_t seed);
/// Writes and truncations come within a consolidation of two cells.
void race_consolidations(std::uint64_t seed);
/// An access node stalls before a commit, while its client goes on through another node.
void race_former_node(std::uint64_t seed);
/// The root partition has no leader for longer than a lease.
void race_lease_and_outage(std::uint64_t seed);

void run_file_races(std::uint64_t seed, findings& found);

}  // namespace dunlin::testkit
