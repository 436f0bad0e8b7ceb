/// Merges what the nodes have found into one page, in the order of time. Pure.
#pragma once

#include "messages/audit/audit.pb.h"

#include <map>
#include <optional>

namespace dunlin::audit {

struct cursor {
  /// A node that did not answer when the cursor was made has no positions, and begins at this time.
  std::int64_t since_ms = 0;
  std::map<std::string, std::vector<std::uint64_t>> positions;  ///< by node, for each stream

  std::string text() const;
  static std::optional<cursor> parse(const std::string& text);
};

std::uint32_t limit_of(const RecordQuery& query);

/// False if the node's disk has failed, or if it runs release 22 and has taken wildcards as text.
bool has_searched(const Filter& filter, const Scanned& reply);

/// Each reply must pass `has_searched`.
RecordPage merge(const RecordQuery& query, cursor from,
                 const std::map<std::string, Scanned>& replies, std::int64_t end_since_ms);

}  // namespace dunlin::audit
