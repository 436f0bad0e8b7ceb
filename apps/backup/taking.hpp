/// TAKING a backup (U6, docs/decisions/0033).
#pragma once

#include "apps/backup/archive.hpp"
#include "apps/backup/surroundings.hpp"

#include <set>

namespace dunlin::backup {

struct taken {
  std::string name;
  v1::SavedCluster saved;
  std::uint64_t new_bytes = 0;  ///< that the archive had not yet
  bool has_identities = false;
  std::uint64_t stranded = 0;  ///< buckets whose writes are in no backup; each is told
};

/// Of these buckets; none: of all, and of users and policies. Versions and files that the cluster
/// has lost are told, counted and left out. `at_ms`: as they were then; 0: as they are.
taken take_backup(surroundings& in, const archive& into, const std::set<std::string>& buckets,
                  std::int64_t at_ms = 0);

}  // namespace dunlin::backup
