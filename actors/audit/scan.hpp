/// Finds the records of one node that match a filter.
#pragma once

#include "actors/audit/store.hpp"

namespace dunlin::audit {

inline constexpr std::size_t page_bytes_max = 512U << 10U;

inline bool has_wildcards(const Filter& filter) { return filter.operation().contains('*'); }

/// Reads a bounded part of each stream. The reply has no streams if the disk fails.
Scanned scan(store& files, const Scan& wish);

}  // namespace dunlin::audit
