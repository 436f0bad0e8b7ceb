/// What a replica keeps about the leases that it lends in one term. Internal to the replica.
#pragma once

#include "actors/partition/leases/lease_table.hpp"
#include "actors/partition/leases/row_activity.hpp"
#include "actors/partition/raft/raft_types.hpp"
#include "runtime/observe/metrics.hpp"

#include <deque>
#include <functional>
#include <string>

namespace dunlin {

struct replica_lending {
  /// The argument is false if the term has ended first. The output must then reveal nothing.
  using output = std::function<void(bool may_leave)>;

  replica_lending(partition_id partition, std::uint64_t term,
                  std::shared_ptr<leases::node_leases> of_node, std::function<leases::time()> clock,
                  std::uint64_t seed)
      : table{partition, term, seed, std::move(of_node)}, rows{table, std::move(clock), seed} {}

  leases::lease_table table;
  leases::row_activity rows;
  std::string basis;                                  ///< as the machine had it at the last grant
  std::deque<std::pair<std::uint64_t, output>> held;  ///< each behind its barrier
  std::optional<leases::time> timer_at;
  raft::configuration published_voters;
  counter *lent = nullptr, *renewed = nullptr, *recalled = nullptr, *missed = nullptr;
};

}  // namespace dunlin
