/// BACKUP WORKLOAD (U6): a backup is taken among the faults, and its buckets are restored under
/// other names among them. The backup has to hold just the rows that the partitions had while they
/// held writes back, and all their bytes; a restored bucket the same again. Where a history is
/// kept, a backup of that time which is taken at the end has to hold the same, too.
#pragma once

#include "apps/backup/taking.hpp"
#include "apps/testkit/virtual_cluster.hpp"
#include "tests/trials/state_checks.hpp"

#include <optional>
#include <random>
#include <set>

namespace dunlin::testkit {

/// Calls go through any access node that runs, and time passes between them.
class virtual_surroundings : public backup::surroundings {
public:
  explicit virtual_surroundings(virtual_cluster& cluster);

  /// After that the work is broken off.
  void allow(std::chrono::seconds span) { end_ = cluster_.time().now() + span; }
  void allow_more(std::chrono::seconds span) { end_ += span; }
  const std::vector<std::string>& told() const { return told_; }

  result<v1::PorterAnswer> call(const v1::PorterCall& what) override;
  void pause(std::chrono::milliseconds span) override { cluster_.time().run_for(span); }
  std::int64_t now_ms() override { return cluster_.wall_ms(); }
  std::string random_bytes(std::size_t size) override;
  void tell(const std::string& sentence) override { told_.push_back(sentence); }
  std::size_t jobs() const override { return 0; }
  void heed() override;

protected:
  virtual_cluster& cluster() const { return cluster_; }
  node_id any_node() { return cluster_.any_access_node(random_); }

private:
  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::chrono::nanoseconds end_ = std::chrono::hours(24);
  std::vector<std::string> told_;
};

class backup_workload final : private virtual_surroundings {
public:
  /// `restored`: the buckets to restore. Those of most workloads come and go.
  explicit backup_workload(virtual_cluster& cluster,
                           std::vector<std::string> restored = {"kept", "mix", "files"});

  /// Before the faults.
  void keep_history();
  /// Lets time pass: takes the backup, or restores, for so long at most. `damaged`: pages are, so
  /// that the last whole copy of one may lie on a node that counts as lost.
  void work(std::chrono::seconds span, bool damaged = false);
  /// When the faults are over: does the rest, and compares.
  void finish();
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  result<v1::PorterAnswer> call(const v1::PorterCall& what) override;
  void dawdle();
  void peek(partition_id id, std::uint64_t moment);
  void take();
  void expect_readable(const v1::SavedCluster& saved);
  void note_past(const v1::PorterCall& what, const v1::PorterAnswer& answer);
  std::set<std::int64_t> times_set();
  void take_past();
  void end_history();
  void restore();
  void compare_with_moment(const backup::archive& in, const v1::SavedBucket& bucket,
                           const std::map<partition_id, partition_rows>& peeked);
  void compare_with_copy(const v1::SavedBucket& bucket);

  std::vector<std::string> to_restore_;
  std::unique_ptr<backup::shelf> shelf_;
  backup::archive archive_;
  std::map<partition_id, partition_rows> peeked_;  // at the newest moment
  /// A time at which some partitions held writes back, and their rows.
  std::int64_t past_ms_ = 0;
  std::map<partition_id, partition_rows> past_;
  std::set<std::int64_t> times_set_;  ///< at that time
  bool keeps_history_ = false, past_taken_ = false;
  std::optional<v1::SavedCluster> saved_;
  std::set<std::string> begun_, restored_;
  bool dawdles_ = false;
  bool damaged_ = false;
  std::string broken_off_;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
