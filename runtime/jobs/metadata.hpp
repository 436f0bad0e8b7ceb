/// Reads the cluster map and the buckets from the root partition. All calls throw `failure`.
#pragma once

#include "runtime/jobs/context.hpp"
#include "runtime/jobs/progress.hpp"

namespace dunlin::jobs {

task<v1::ClusterMap> read_map(context& in);
task<std::optional<v1::BucketRecord>> find_bucket(context& in, std::string name);

/// Lists buckets in the order of their names. A page may be empty.
class bucket_pages {
public:
  /// Unless the filter says otherwise, a page has up to 1,000 buckets.
  explicit bucket_pages(context& in, v1::ListBuckets filter = {});

  bool has_more() const { return has_more_; }
  task<std::vector<v1::BucketRecord>> next();
  /// Returns the name after which the next page begins. It is empty after the last page.
  const std::string& cursor() const { return query_.list_buckets().after(); }

private:
  context& in_;
  v1::PartitionQuery query_;
  bool has_more_ = true;
};

/// Attempts the step for each listed bucket. It throws only if the listing fails.
task<void> for_each_bucket(bucket_pages pages, progress& run, bucket_step step);

}  // namespace dunlin::jobs
