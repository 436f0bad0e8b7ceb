/// LEASED READS: queries of a file bucket that the node's `file` cache answers while it has a lease
/// (docs/decisions/0091). Each leased step has the reply that its leader would give at that moment.
#pragma once

#include "runtime/files/calls.hpp"
#include "runtime/files/lease_pacer.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace dunlin::files {

/// Returns the key under which the `file` cache holds the reply to the query.
std::string cache_key(const std::string& bucket_id, const Query& query);

struct leased_reply {
  /// It is current, and its error is OK or ERR_NOENT. Null: the caller must ask the partition.
  std::shared_ptr<const Reply> reply{};
  /// It covers the rows of the last partition that the query has needed. It may be null.
  std::shared_ptr<const read_lease> lease{};
  /// These cover the rows of the partitions before the last.
  std::vector<std::shared_ptr<const read_lease>> earlier_leases{};
  bool is_bounded = false;  ///< the cache was asked, and is in the mode `bounded`
};

/// Follows the query through the partitions that have its rows, as coordinate() does. It takes each
/// step from a leased item, or fetches the item with a lease if the pacer allows that. `delay` is
/// that of lease_pacer::may_ask(). The query must depend on rows only, and not on the time.
task<leased_reply> read_leased(cluster_client& cluster, const std::string& bucket_id,
                               const Query& query, lease_pacer& pacer,
                               std::chrono::milliseconds now, std::chrono::milliseconds delay = {});

}  // namespace dunlin::files
