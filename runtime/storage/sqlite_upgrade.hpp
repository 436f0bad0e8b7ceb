/// Gives checksums to a database that a release without them has written (docs/decisions/0057).
#pragma once

#include "runtime/storage/sqlite_stamp.hpp"
#include "runtime/storage/sqlite_store.hpp"

namespace dunlin {

/// Nobody has the database open. Returns what its connections may do about stamps. A crash at any
/// moment loses nothing, and a lack of space only leaves the database unverified.
result<page_checks> prepare_checksums(disk& storage, const std::string& path,
                                      const sqlite_options& config);

}  // namespace dunlin
