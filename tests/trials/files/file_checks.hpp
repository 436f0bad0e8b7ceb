/// FILE CHECKS: what must be true of the rows of a file bucket at any index, and in any backup.
#pragma once

#include "tests/trials/state_checks.hpp"

namespace dunlin::testkit {

/// Checks the tree, the cells, the segments and the locks. An empty id stands for all buckets.
std::vector<std::string> check_files(const partition_rows& rows, const std::string& bucket_id = {});

}  // namespace dunlin::testkit
