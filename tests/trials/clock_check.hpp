/// CLOCK CHECK: partitions go by the time that most clocks show, whatever one of them said (Q1).
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <string>
#include <vector>

namespace dunlin::testkit {

/// All clocks are right again: lets time go by until what each partition takes for the time is
/// right too, or should be. What is wrong; empty is what a test wants.
std::vector<std::string> check_clocks(virtual_cluster& cluster);

}  // namespace dunlin::testkit
