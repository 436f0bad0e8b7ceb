/// What a signed-in caller may learn about itself (docs/console.md). The answers are JSON.
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

task<void> get_own_account(context& c);
task<void> list_reachable_buckets(context& c);
task<void> get_bucket_rights(context& c);
task<void> get_own_usage(context& c);

}  // namespace dunlin::s3
