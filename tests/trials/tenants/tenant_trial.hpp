/// TENANT TRIAL: three tenants and the default account, all with a user "alice", use each other's
/// buckets in two regions under faults. Nothing may cross without both Allows, and usage must agree
/// with the clients' counts. A pool then meets a cut and a loss.
#pragma once

#include "tests/trials/findings.hpp"
#include "tests/trials/trial_report.hpp"

namespace dunlin::testkit {

trial_report run_tenant_trial(const trial_options& what);
void run_pool_scene(std::uint64_t seed, findings& found);

}  // namespace dunlin::testkit
