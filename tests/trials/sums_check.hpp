/// SUMS CHECK: the sums that a partition keeps for each bucket equal those of its rows.
#pragma once

#include "tests/trials/state_checks.hpp"

namespace dunlin::testkit {

/// The partition must not be the root partition.
std::vector<std::string> check_sums(const partition_rows& rows);

}  // namespace dunlin::testkit
