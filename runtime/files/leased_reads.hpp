/// LEASED READS: queries of a file bucket that the node's `file` cache answers while it has a lease
/// (docs/decisions/0091).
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
  /// Its error is OK or ERR_NOENT. Null: the caller must ask the partition.
  std::shared_ptr<const Reply> reply{};
  bool has_lease = false;   ///< on the rows of the last partition that the query has needed
  bool is_current = false;  ///< it needs no confirmation, unless it is combined with other replies
  bool is_bounded = false;  ///< the cache was asked, and is in the mode `bounded`
};

/// Reads the items of one operation, and then confirms them together.
class leased_reader {
public:
  leased_reader(cluster_client& cluster, const std::string& bucket_id, lease_pacer& pacer,
                std::chrono::milliseconds now)
      : cluster_(cluster), bucket_id_(bucket_id), pacer_(pacer), now_(now) {}

  /// Follows the query through the partitions that have its rows, as coordinate() does. It takes
  /// each step from a leased item, or fetches the item with a lease if the pacer allows that.
  /// `delay` is that of lease_pacer::may_ask(). The query must depend on rows only, and not on the
  /// time.
  task<leased_reply> read(const Query& query, std::chrono::milliseconds delay = {});

  /// Returns whether all leased items that were read have stayed the same until now.
  coro::async<bool> confirm() { return cluster_.confirm(std::move(items_)); }

private:
  cluster_client& cluster_;
  const std::string& bucket_id_;
  lease_pacer& pacer_;
  std::chrono::milliseconds now_;
  std::vector<leased_item> items_;
};

}  // namespace dunlin::files
