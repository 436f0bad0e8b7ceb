/// HOME: what the disk of a database node says of where it belongs, found before any role starts.
#pragma once

#include "actors/partition/raft/raft_types.hpp"
#include "apps/assembly/layout.hpp"
#include "runtime/clock.hpp"
#include "runtime/disk/wal/wal.hpp"

#include <optional>

namespace dunlin::assembly {

/// Which life of this node's disk the log belongs to (actors/partition/raft/raft_roster.hpp).
struct log_life {
  raft::life_t number = 0;  ///< 0: the log is older than lives
  bool founding = false;    ///< it began with the cluster
  bool blank = false;       ///< no partition has logged anything yet
};

/// Reads it; an empty log begins a life, which is durable when this returns. `may_found`: the
/// cluster has been made just now, and this is the node's first start; or the operator says so. It
/// only matters to partitions of which the log has nothing, and these need all their voters.
result<log_life> begin_life(wal::log& log, random_source& random, bool may_found);

/// The layout that rules on this node; none: its disk does not know, so others must be asked. Logs
/// each sentence of a file that says otherwise, and answers ec::refused. `founds`: what the node
/// may help to found at this start, if it holds nothing.
result<std::optional<layout>> find_layout(disk& storage, const topology::cluster& file,
                                          const node_id& self, const log_life& life,
                                          const std::optional<layout>& founds);

/// What others have said is kept, if the file agrees; else the sentences.
result<std::vector<std::string>> adopt_layout(disk& storage, const topology::cluster& file,
                                              const layout& heard);

}  // namespace dunlin::assembly
