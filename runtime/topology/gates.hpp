/// Where a region's gates are, as its record says.
#pragma once

#include "messages/world.hpp"
#include "runtime/http/relay.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::topology {

/// `from` is the state of the calling region, or null.
inline http::destination gates_of(const v1::Region& region, const v1::WorldState* from) {
  http::destination to{.authority = region.authority(),
                       .other_authority = region.other_authority()};
  if (const auto* own = from ? find_region(from->world(), from->self()) : nullptr)
    to.own_authority = own->authority();
  // Without an authority anybody could answer.
  if (to.authority.empty()) return to;
  for (const auto& text : region.gates())
    if (const auto at = parse_endpoint(text)) to.doors.push_back({at->host, at->port});
  return to;
}

}  // namespace dunlin::topology
