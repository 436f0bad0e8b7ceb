/// FILE CHECKS: what must be true of the rows of a file bucket at any index, and in any backup.
#pragma once

#include "tests/trials/state_checks.hpp"

namespace dunlin::testkit {

/// Checks the cells, the segments and the locks. If the rows have the whole bucket, it also checks
/// the tree as it will be after the open transactions. An empty id stands for all buckets.
std::vector<std::string> check_files(const partition_rows& rows, const std::string& bucket_id = {});

/// Describes what clients can see of a bucket, without what the janitor may change.
std::vector<std::string> describe_files(const partition_rows& rows, const std::string& bucket_id);

/// Adds the rows of a partition to those of others from the same moment.
void join_rows(partition_rows& all, partition_rows more);

}  // namespace dunlin::testkit
