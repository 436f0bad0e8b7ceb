/// RANGE PLAN: when a partition is split or merged, and what the map says of that at each phase
/// (Q3, docs/decisions/0032). Pure; drafts as in plan.hpp.
#pragma once

#include "actors/placement/controller/survey.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::steward {

inline constexpr int partitions_max = 1024;

/// Returns the places at which partitions must still be split, so that pinned buckets have their
/// own.
std::vector<spot> missing_borders(const v1::ClusterMap& map);
/// Begins one such split, if any can begin. Otherwise it returns nothing.
std::string split_for_pins(v1::ClusterMap& draft, const survey& said);

/// All three throw refusal.
spot middle_of_hashes(const v1::ClusterMap& map, partition_id id);
/// What its partition has from the cut on goes to a new one on the same nodes. Answers what will
/// happen, for people; so does the next.
std::string begin_split(v1::ClusterMap& draft, const survey& said, const spot& cut, bool by_itself);
/// All its range goes to the partition below it.
std::string begin_merge(v1::ClusterMap& draft, partition_id id);

/// Does nothing once the cut has been decided.
void call_off_handover(v1::ClusterMap& draft);
void decide_cut(v1::ClusterMap& draft);
/// The taker serves the range.
void give_range(v1::ClusterMap& draft);
/// Who is left without a range ends.
void end_handover(v1::ClusterMap& draft, const survey& said);

struct due_split {
  partition_id id = 0;
  bool by_use = false;  ///< it is too busy, not too large
};

class range_watch {
public:
  using time = std::chrono::milliseconds;
  struct limits {
    std::uint64_t bytes = 0;  ///< 0: no partition is too large
    std::uint32_t rate = 0;   ///< requests a second; 0: none is too busy
    time busy_for{60'000};    ///< before it is split
    time calm_for{600'000};   ///< both, before they are merged
  };

  explicit range_watch(limits bounds) : limits_{bounds} {}

  /// Of each survey.
  void observe(time now, const v1::ClusterMap& map, const survey& said);
  void set_thresholds(std::uint64_t bytes, std::uint32_t rate) {
    limits_.bytes = bytes;
    limits_.rate = rate;
  }
  const limits& bounds() const { return limits_; }
  /// Requests a second between the last two surveys; none: not known.
  std::optional<std::uint64_t> rate(partition_id id) const;
  std::optional<due_split> split_due(time now, const v1::ClusterMap& map, const survey& said) const;
  /// It has no place for a cut, and is not weighed again for a while.
  void leave_alone(time now, partition_id id) { left_until_[id] = now + limits_.calm_for; }
  /// Begins one, if any is due. Empty: none is.
  std::string merge_due(time now, v1::ClusterMap& draft) const;

private:
  struct seen {
    time at{};
    std::uint64_t term = 0, requests = 0;
    time busy_since{}, calm_since{};
    std::optional<std::uint64_t> rate{};
  };
  bool is_calm(time now, partition_id id) const;

  limits limits_;
  std::map<partition_id, seen> seen_;
  std::map<partition_id, time> left_until_;
};

}  // namespace dunlin::steward
