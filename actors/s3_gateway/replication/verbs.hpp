/// The S3 operations on a bucket's replication rules (docs/replication.md).
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

task<void> get_replication(context& c);
task<void> put_replication(context& c);
task<void> delete_replication(context& c);

void add_replication_status(std::vector<http::header>& to, const v1::ObjectRecord& version);

}  // namespace dunlin::s3
