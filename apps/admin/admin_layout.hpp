/// GET and POST /layout of the admin listener: a v1::LayoutOrder in, a v1::LayoutReport out, as
/// JSON. Internal to apps/admin.
#pragma once

#include "messages/layout.hpp"
#include "messages/recovery.hpp"
#include "runtime/http/exchange.hpp"

#include <caf/fwd.hpp>

#include <string>

namespace dunlin::assembly {

void serve_layout(caf::actor_system& system, const steward_actor& steward,
                  const http::exchange_ptr& exchange, const std::string& body);

}  // namespace dunlin::assembly
