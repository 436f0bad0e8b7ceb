/// SCHEDULE WORKLOAD: the nodes compete for scheduled backups among the faults. A stand-in for the
/// worker ends each run after a while, because the backup workload tests the copying itself.
///
/// No run may be given to two nodes, and the schedule must go on after the faults.
#pragma once

#include "actors/backup_scheduler/backup_scheduler.hpp"
#include "apps/testkit/virtual_cluster.hpp"

namespace dunlin::testkit {

class schedule_workload {
public:
  explicit schedule_workload(virtual_cluster& cluster);

  /// Lets no time pass. Most seeds schedule nothing.
  void work();
  /// Call it when all nodes have the cluster's settings again. It ends the schedule, and returns
  /// all mistakes. After wrong clocks, a lease may last for a quarter of an hour.
  std::vector<std::string> finish(bool had_wrong_clocks);

private:
  void equip_nodes();
  void begin_run(const node_id& node, const std::shared_ptr<backup_job::shared_run>& run);

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  bool is_active_, is_scheduled_ = false, is_ordering_ = false;
  std::map<std::uint64_t, node_id> runs_;  ///< by their numbers
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
