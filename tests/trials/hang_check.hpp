/// HANG CHECK: a leader whose disk hangs leaves its partition to a replica whose disk works (Q1).
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <string>
#include <vector>

namespace dunlin::testkit {

/// Hangs the disk of the partition's leader until a command has been answered, or should have
/// been. All nodes run. What is wrong; empty is what a test wants.
std::vector<std::string> check_hung_disk(virtual_cluster& cluster, partition_id partition);

}  // namespace dunlin::testkit
