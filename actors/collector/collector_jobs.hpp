/// The collectors that are jobs on a runner. Internal to the collectors.
#pragma once

#include "actors/collector/collector.hpp"
#include "runtime/jobs/metadata.hpp"
#include "runtime/jobs/runner.hpp"

namespace dunlin::collector {

using coro::task;

/// Both arguments outlive the job.
jobs::job deletion_job(jobs::context& work, const collector_options& options);
jobs::job expiry_job(jobs::context& work, const collector_options& options);

/// Returns the map as this node knows it. Throws `jobs::failure`.
task<shared_map> known_map(jobs::context& work, const collector_options& options);

}  // namespace dunlin::collector
