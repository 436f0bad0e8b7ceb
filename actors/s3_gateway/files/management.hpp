/// FILE MANAGEMENT: the requests with which an account manages its file buckets
/// (docs/self-service.md). The gateway asks the policies, and the file manager keeps the limits.
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

/// Returns the row of the operation that carries this order.
operation customer_operation(files::BucketOrder::Action order);

/// Takes a snapshot of context::bucket, whatever the caller's rights and limits are.
task<files::Snapshot> create_snapshot(context& c, std::string name, std::chrono::seconds life);

}  // namespace dunlin::s3
