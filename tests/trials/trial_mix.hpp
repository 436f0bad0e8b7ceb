/// TRIAL MIX: the cluster, the workloads and the faults of one trial. Their order decides what a
/// seed draws, so a new one goes after the others.
#pragma once

#include "apps/testkit/faults/chaos.hpp"
#include "apps/testkit/faults/renewer.hpp"
#include "apps/testkit/faults/reshaper.hpp"
#include "apps/testkit/faults/token_renewer.hpp"
#include "apps/testkit/knobs.hpp"
#include "tests/trials/audit_workload.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/bucket_policy_workload.hpp"
#include "tests/trials/bucket_workload.hpp"
#include "tests/trials/classes/class_workload.hpp"
#include "tests/trials/client_workload.hpp"
#include "tests/trials/copy_watch.hpp"
#include "tests/trials/declaration_workload.hpp"
#include "tests/trials/events/event_workload.hpp"
#include "tests/trials/files/delegation_workload.hpp"
#include "tests/trials/files/file_workload.hpp"
#include "tests/trials/files/snapshot_workload.hpp"
#include "tests/trials/files/volume_workload.hpp"
#include "tests/trials/findings.hpp"
#include "tests/trials/growth_workload.hpp"
#include "tests/trials/kms_workload.hpp"
#include "tests/trials/leases/lease_workload.hpp"
#include "tests/trials/lookup_workload.hpp"
#include "tests/trials/operator_workload.hpp"
#include "tests/trials/piece_workload.hpp"
#include "tests/trials/quota_workload.hpp"
#include "tests/trials/race_workload.hpp"
#include "tests/trials/scenes.hpp"
#include "tests/trials/schedule_workload.hpp"
#include "tests/trials/sealing_workload.hpp"
#include "tests/trials/settings_workload.hpp"
#include "tests/trials/state_watch.hpp"
#include "tests/trials/ticket_workload.hpp"
#include "tests/trials/trial_report.hpp"
#include "tests/trials/user_workload.hpp"
#include "tests/trials/version_workload.hpp"
#include "tests/trials/watches/file_watch_workload.hpp"
#include "tests/trials/watches/watch_workload.hpp"

#include <memory>

namespace dunlin::testkit {

struct trial_mix {
  explicit trial_mix(const trial_options& options) : what(options) {}

  /// Of a quorum of two, one copy may be damaged and the other on a node that nobody waits for.
  bool may_lack_good_copies() const {
    return faults.counts().contains("flip_bits") && copies.saw_a_node_lost();
  }

  bool had_wrong_clocks() const {
    return std::ranges::any_of(faults.counts(), [](const auto& one) {
      return one.first.starts_with("clock_") || one.first == "freeze";
    });
  }

  trial_options what;
  /// Before the cluster, since only one virtual cluster may exist at a time.
  findings found = run_opening_trials(what.seed);
  std::unique_ptr<virtual_cluster> cluster =
      std::make_unique<virtual_cluster>(what.seed, draw_knobs(what.seed));
  client_workload clients{*cluster, {.bucket = "mix", .crowd_buckets = {"mix", "work"}}};
  race_workload races{*cluster,
                      {.rounds = 24,
                       .uploads = what.seed % 16 == 0 ? 1 : 0,
                       .pause = std::chrono::milliseconds(1200)}};
  bucket_workload buckets{*cluster};
  user_workload users{*cluster, {.managers = cluster->shape().user_managers}};
  bucket_policy_workload policies{*cluster};
  version_workload versions{*cluster};
  quota_workload quotas{*cluster};
  piece_workload pieces{*cluster};
  ticket_workload tickets{*cluster};
  lookup_workload lookups{*cluster};
  file_workload files{*cluster};
  backup_workload backups{*cluster};
  class_workload classes{*cluster};
  event_workload events{*cluster};
  chaos faults{*cluster, {.faults = faults_for(*cluster)}};
  reshaper orders{*cluster, faults.unlucky()};
  renewer renewals{*cluster};
  token_renewer tokens{*cluster};
  copy_watch copies{*cluster, faults.unlucky()};
  state_watch states{*cluster, found};
  growth_workload growth{*cluster};
  kms_workload kms{*cluster};
  sealing_workload sealing{*cluster};
  operator_workload operators{*cluster};
  audit_workload audits{*cluster};
  volume_workload volumes{*cluster};
  watch_workload watches{*cluster};
  file_watch_workload file_watches{*cluster};
  snapshot_workload snapshots{*cluster};
  delegation_workload delegations{*cluster};
  lease_workload leases{*cluster};
  settings_workload settings{*cluster};
  declaration_workload declarations{*cluster};
  schedule_workload schedule{*cluster};
  std::size_t actors = 0;  ///< of a cluster at rest
  trial_report report;
};

}  // namespace dunlin::testkit
