/// LAYOUT CHECK: once no node fails and nobody gives orders, moves come to their end, and all is
/// where the map says and nowhere else (F1, F19, Q3).
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace dunlin::testkit {

/// Lets things move for at most `limit`, or up to five times as long while a handover copies rows.
/// Returns what is wrong.
std::vector<std::string> check_layout(virtual_cluster& cluster, std::chrono::seconds limit);

/// How many more actors than `at_first` the nodes and partitions that have come since may have.
std::size_t actors_of_growth(const virtual_cluster& cluster, std::size_t at_first);

}  // namespace dunlin::testkit
