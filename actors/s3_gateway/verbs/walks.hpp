/// The requests that walk a bucket: emptying, rewinds, sizes and the inventory (docs/buckets.md).
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

/// These three serve the orders to empty and to rewind.
task<void> start_order(context& c);
task<void> get_order(context& c);
task<void> cancel_order(context& c);
task<void> plan_rewind(context& c);
/// The step of a file bucket's rewind. It is in files/rewind.cpp.
task<void> rewind_file(context& c);
task<void> get_folder_sizes(context& c);
task<void> get_inventory(context& c);

}  // namespace dunlin::s3
