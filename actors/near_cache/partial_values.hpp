/// PARTIAL VALUES: how each cached type merges a changed part into the version that it holds (Q11).
#pragma once

#include "actors/near_cache/cached_type.hpp"

namespace dunlin {

/// The result refers to `part`. It only invalidates if the part does not belong to the type.
change_content content_of_part(std::string_view type, std::uint64_t tick, std::uint64_t base_tick,
                               const v1::CachedPart& part);

}  // namespace dunlin
