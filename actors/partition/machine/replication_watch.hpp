/// REPLICATION WATCH: a partition's store, which sees the rows that a command changes, and then
/// writes their pending rows in the same transaction (docs/decisions/0051).
#pragma once

#include "actors/partition/machine/store_layer.hpp"
#include "actors/partition/machine/versions.hpp"

#include <map>

namespace dunlin::machine {

struct changed_row {
  table where;
  std::string row;
  std::optional<std::string> before{}, after{};
};

class replication_watch final : public store_layer {
public:
  using store_layer::store_layer;

  /// These two enclose each command.
  void begin(context& at, const v1::Command& command);
  void end(context& at, const v1::Command& command, v1::CommandReply& reply);

  void put(table where, std::string_view key, std::string_view value) override;
  void erase(table where, std::string_view key) override;

private:
  void see(table where, std::string_view key, std::optional<std::string_view> value);

  std::optional<v1::BucketRules> rules_;  ///< of the command's bucket, if it is replicated
  std::string bucket_id_;
  std::vector<changed_row> changed_;
  bool indexes_ = true;
};

/// Whether a standby gets the rows of this table.
bool is_shipped(table where);
void queue_for_standby(context& at, const std::string& bucket_id, const changed_row& change);
/// Whether a replication rule covers the version.
bool is_replicated(const v1::BucketRules& rules, std::string_view key,
                   const v1::ObjectRecord& version);
inline bool awaits_replication(const v1::ObjectRecord& version) {
  return version.replication() == v1::ObjectRecord::PENDING ||
         version.replication() == v1::ObjectRecord::FAILED;
}

v1::StandbyRule::Role standby_role(const context& at, std::string_view bucket_id);
/// Whether a client reads a bucket that another region serves.
bool meets_standby(const context& at, const v1::PartitionQuery& query);
/// After a recovery from a minority, standbys and their buckets may differ without a pending row.
void doubt_standbys(context& at);

}  // namespace dunlin::machine
