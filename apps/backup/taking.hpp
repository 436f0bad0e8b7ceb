/// TAKING a backup (U6, docs/decisions/0033).
#pragma once

#include "apps/backup/archive.hpp"
#include "apps/backup/surroundings.hpp"

#include <set>

namespace dunlin::backup {

struct taken {
  std::string name;
  v1::SavedCluster saved;
  std::uint64_t new_bytes = 0;     ///< that the archive had not yet
  bool has_plain_secrets = false;  ///< of access keys, as the last
  std::uint64_t stranded = 0;      ///< buckets whose writes are in no backup; each is told
  bool has_sealed_secrets = false;
};

/// Saves these buckets, or without any name all buckets, users and policies. It reports, counts and
/// leaves out the versions and files that are lost. Unless `at_ms` is 0, it saves that past time.
/// Secret keys stay sealed if that is asked for, or if an unencrypted archive has encrypted
/// objects.
taken take_backup(surroundings& in, const archive& into, const std::set<std::string>& buckets,
                  std::int64_t at_ms = 0, bool seals_secrets = false);

}  // namespace dunlin::backup
