/// RECOVERY CHECK: a cluster at rest loses a majority of its root partition, and is recovered.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

namespace dunlin::testkit {

/// Repeats the steps of `dunlin recover`, and returns what is left of the plan.
v1::RecoveryPlan recover_fully(virtual_cluster& cluster, const std::vector<node_id>& lost);

/// Returns its mistakes. `bucket` must list the same objects afterwards, and take writes. The
/// pages of the lost nodes are gone too, so no check of pages may follow.
std::vector<std::string> check_recovery(virtual_cluster& cluster, const std::string& bucket);

}  // namespace dunlin::testkit
