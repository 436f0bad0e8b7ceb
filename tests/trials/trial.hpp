/// TRIAL: one seed, one cluster, the full mix: random knobs and topology, S3 workloads, faults that
/// come and go, every checker (U4). The same seed gives the same trial, byte for byte. What
/// tests/cluster runs for a few seeds and `dunlin-soak` for thousands.
#pragma once

#include "tests/trials/trial_report.hpp"

namespace dunlin::testkit {

trial_report run_trial(const trial_options& what);

}  // namespace dunlin::testkit
