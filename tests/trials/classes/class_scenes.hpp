/// CLASS SCENES: orders of events that random faults rarely produce. The seed chooses one.
#pragma once

#include <cstdint>

#include "tests/trials/findings.hpp"

namespace dunlin::testkit {

inline constexpr std::uint64_t class_scenes = 4;

void run_class_scene(std::uint64_t seed, findings& found);

}  // namespace dunlin::testkit
