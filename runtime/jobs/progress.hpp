/// What one run of a job tells its runner. No CAF.
#pragma once

#include "runtime/jobs/failure.hpp"

#include <chrono>
#include <vector>

namespace dunlin::jobs {

class progress {
public:
  using work_listener = std::function<void(std::uint64_t items, std::uint64_t bytes)>;

  progress() = default;
  explicit progress(work_listener on_work) : on_work_(std::move(on_work)) {}

  /// Counts finished work. The report shows it at once, also during a long run.
  void add(std::uint64_t items, std::uint64_t bytes = 0) const;
  /// Marks the run as failed without ending it. The subject may be empty.
  void fail(const std::string& subject, const std::string& why);
  /// Marks the run as failed, and puts this sentence into the status without the usual delay.
  void alert(const std::string& sentence);
  /// Runs one part of the work. If it fails, this notes the failure and returns false.
  task<bool> attempt(std::string subject, task<void> part);

  bool has_failed() const { return failures_ > 0 || !alerts_.empty(); }
  /// Returns the first error, and says how many others there are.
  std::string error() const;
  const std::string& alerts() const { return alerts_; }

  bool more = false;  ///< work is waiting
  bool idle = false;  ///< this node had no share in the job, so the run is not a success
  std::optional<std::chrono::milliseconds> next_pause;  ///< overrides the schedule once

private:
  work_listener on_work_;
  std::size_t failures_ = 0;
  std::string first_error_, alerts_;
};

using bucket_step = std::function<task<void>(const v1::BucketRecord&)>;

/// Attempts the step for one bucket after the other, whether or not the earlier ones fail.
task<void> for_each_bucket(const std::vector<v1::BucketRecord>& buckets, progress& run,
                           bucket_step step);

}  // namespace dunlin::jobs
