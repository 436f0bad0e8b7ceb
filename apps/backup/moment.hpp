/// MOMENT: one instant of a whole cluster, which its partitions show for as long as this lives and
/// is kept alive (docs/decisions/0033).
#pragma once

#include "apps/backup/calls.hpp"
#include "runtime/storage/kv_store.hpp"

#include <functional>
#include <map>
#include <vector>

namespace dunlin::backup {

class moment {
public:
  /// Waits for another backup, a split or a merge to end.
  explicit moment(surroundings& in);
  ~moment();
  moment(const moment&) = delete;
  moment& operator=(const moment&) = delete;

  std::int64_t taken_ms() const { return taken_ms_; }
  /// In the order of their keys.
  std::vector<partition_id> partitions_of(const std::string& bucket_id) const;
  std::uint64_t tick_of(partition_id id) const { return held_.at(id).tick(); }

  /// To be called every few seconds; most calls do nothing.
  void keep_alive();
  /// Throws if it has lapsed: pages may have been freed before they were read.
  void confirm();

  /// A small object whose bytes are lost comes without a body.
  void each_row(partition_id id, table where, const std::string& prefix,
                const std::function<void(v1::RangePage::Row&)>& visit);

private:
  /// Empty, or what it waits for.
  std::string try_to_begin();
  /// The first answer that is not OK; UNKNOWN_CLIENT: not all have answered.
  status::Status step_all(v1::MomentCommand::Step step);
  bool covers_all() const;
  void end() noexcept;

  surroundings& in_;
  std::uint64_t id_ = 0;
  std::map<partition_id, v1::Moment> held_;
  std::int64_t taken_ms_ = 0, renewed_ms_ = 0;
};

}  // namespace dunlin::backup
