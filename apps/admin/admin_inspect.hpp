/// POST /inspect of the admin plane: a v1::Inspect for the node's inspector and its v1::Inspected,
/// both as Protobuf bytes. Internal to apps/admin.
#pragma once

#include "messages/inspector.hpp"
#include "runtime/http/exchange.hpp"

#include <caf/actor_system.hpp>

#include <string>

namespace dunlin::assembly {

/// `may_change`: the caller has the admin token, not only the reading one.
void serve_inspection(caf::actor_system& system, const inspector_actor& inspector, bool may_change,
                      const http::exchange_ptr& exchange, const std::string& body);

}  // namespace dunlin::assembly
