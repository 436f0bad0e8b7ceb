/// BRAKE CHECK: what a partition has merely forgotten stays on the disks (K4, decision 18). Faults
/// that make partitions forget are none of a trial's mix, since nothing promises to survive them;
/// but sweepers must not make them worse.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <string>
#include <vector>

namespace dunlin::testkit {

/// Fills `bucket`, takes the objects of its partition out of all replicas, and lets sweepers come
/// by often enough to free everything. For the end of a trial: the objects do not come back, and
/// nodes log errors about it.
std::vector<std::string> check_brake(virtual_cluster& cluster, const std::string& bucket);

}  // namespace dunlin::testkit
