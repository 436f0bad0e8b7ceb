/// REPLICA TERMS: the terms of a node's replicas, and the lease tables of the leaders among them.
/// It confirms leases without a turn of any replica, so that a busy one delays no read and a
/// resting one does not wake (docs/decisions/0091). Thread safe.
#pragma once

#include "actors/partition/leases/lease_table.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace dunlin::leases {

class replica_terms {
public:
  struct replica {
    std::uint64_t term = 0, life = 0;
    lease_table* table = nullptr;  ///< of a leader, which publishes again before it destroys it
    v1::RaftConfiguration voters{};
  };

  explicit replica_terms(node_id self) : self_{std::move(self)} {}

  /// A replica must call this before anything leaves it in a new term, or under other voters.
  void publish(partition_id partition, std::uint32_t seat, replica now);
  void withdraw(partition_id partition, std::uint32_t seat);

  v1::LeasesConfirmed confirm(time now, const v1::ConfirmLeases& request) const;
  std::optional<v1::VoterTerm> term_of(partition_id partition) const;

private:
  const replica* find(partition_id partition) const;

  const node_id self_;
  mutable std::mutex guard_;
  std::map<std::pair<partition_id, std::uint32_t>, replica> replicas_;
};

}  // namespace dunlin::leases
