/// REGION TRIAL: two regions with standbys, replication rules and a metadata proxy. They go
/// through faults and switches, then one region is lost, returns, and becomes the standby.
#pragma once

#include "tests/trials/trial_report.hpp"

namespace dunlin::testkit {

trial_report run_region_trial(const trial_options& what);

}  // namespace dunlin::testkit
