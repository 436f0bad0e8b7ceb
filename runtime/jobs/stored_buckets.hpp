/// Lists the buckets whose rows and pages lie in this cluster.
#pragma once

#include "runtime/jobs/context.hpp"

namespace dunlin::jobs {

struct stored_bucket {
  v1::BucketRecord record;  ///< without its policy, and with only the settings that concern storage
  bool is_copy = false;     ///< a standby, or a stranded bucket
};

/// Throws `failure`.
task<std::vector<stored_bucket>> list_stored_buckets(context& in);

}  // namespace dunlin::jobs
