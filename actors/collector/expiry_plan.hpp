/// EXPIRY PLAN: what a bucket's lifecycle rules end of each page of one piece of a walk. Pure;
/// Protobuf as in the collector plan.
///
/// Every removal names what was seen, so that the partition leaves alone what a client has changed
/// since.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"
#include "messages/dunlin/v1/settings.pb.h"
#include "messages/vocabulary.hpp"
#include "runtime/lifecycle/due.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace dunlin::collector {

/// Whether the bucket is this node's to walk in that hour. It is another's in the next, so nobody
/// has to notice a node's death.
bool is_walked_by(const v1::ClusterMap& map, const node_id& self, const std::string& bucket_id,
                  std::int64_t hour);

/// Returns the keys of which a walk's commands remove a version or abort an upload.
std::set<std::string> keys_ended_by(const std::vector<v1::Command>& commands);
/// Takes those removals and aborts out of the commands for these keys.
void spare_keys(std::vector<v1::Command>& commands, const std::set<std::string>& keys);

class expiry_plan {
public:
  explicit expiry_plan(std::string bucket_id, std::int64_t day_ms = lifecycle::day_ms)
      : bucket_id_(std::move(bucket_id)), day_ms_(day_ms) {}

  /// A partition's time moves with its log, in which nothing may have happened for days. Returns
  /// whether the page must be listed again after any command to its partition.
  bool needs_fresh_time(const v1::QueryReply& listed, std::int64_t now_ms);

  /// `now_ms`: of the node; the partition's time must agree that something is due.
  std::vector<v1::Command> on_page(const v1::LifecycleRules& rules, const v1::QueryReply& listed,
                                   std::int64_t now_ms);

private:
  void judge(const v1::LifecycleRules& rules, const v1::ListedObject& one, std::int64_t now_ms,
             v1::RemoveVersions& to);
  void judge_transition(const v1::LifecycleRules& rules, const v1::ListedObject& one,
                        std::int64_t now_ms);
  void end_key(v1::RemoveVersions& to);
  std::vector<v1::Command> on_versions(const v1::LifecycleRules& rules,
                                       const v1::QueryReply& listed, std::int64_t now_ms);
  std::vector<v1::Command> on_uploads(const v1::LifecycleRules& rules, const v1::QueryReply& listed,
                                      std::int64_t now_ms);

  std::string bucket_id_;
  std::int64_t day_ms_;
  std::set<partition_id> met_;
  std::optional<v1::ListedObject> last_;  ///< of the next one, if that is of its key: the successor
  std::uint64_t noncurrent_ = 0;          ///< of its key so far
  /// The key's newest version, while that is a marker which is due and all behind it are too.
  std::optional<v1::ListedObject> marker_;
  std::vector<v1::Command> transitions_;  ///< of the page at work
};

}  // namespace dunlin::collector
