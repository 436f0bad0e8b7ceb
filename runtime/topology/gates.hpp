/// Where a region's gates are, as its record says.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/http/relay.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::topology {

inline http::destination gates_of(const v1::Region& region) {
  http::destination to{.authority = region.authority()};
  // Without an authority anybody could answer.
  if (to.authority.empty()) return to;
  for (const auto& text : region.gates())
    if (const auto at = parse_endpoint(text)) to.doors.push_back({at->host, at->port});
  return to;
}

}  // namespace dunlin::topology
