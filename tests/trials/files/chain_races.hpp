/// CHAIN RACES: on three partitions, one operation stops before each of its calls in turn, while
/// something else happens. They throw like the races of file_races.hpp.
#pragma once

#include <cstdint>

namespace dunlin::testkit {

/// The coordinator of a rename dies, or stalls while the janitor takes over and forgets.
void race_takeovers(std::uint64_t seed);
/// A reader looks at both names during a rename. The partitions' clocks differ.
void race_readers_and_clocks(std::uint64_t seed);
/// Two directories are moved into each other.
void race_crossed_moves(std::uint64_t seed);
/// Leaves split and join during listings and look-ups.
void race_reshaping(std::uint64_t seed);
/// A conversion dies and is resumed. Its pages are freed only with their file.
void race_conversion(std::uint64_t seed);

}  // namespace dunlin::testkit
