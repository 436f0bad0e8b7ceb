/// QUOTA CHECK: what a quota has counted is what the bucket's rows add up to.
#pragma once

#include "tests/trials/state_checks.hpp"

namespace dunlin::testkit {

/// Of a partition other than the root.
std::vector<std::string> check_quotas(const partition_rows& rows);

}  // namespace dunlin::testkit
