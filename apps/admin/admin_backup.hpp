/// POST /backup of the admin plane: a PorterCall of backup.proto, answered with a PorterAnswer,
/// both in Protobuf's binary form.
#pragma once

#include "messages/porter.hpp"
#include "runtime/http/exchange.hpp"

#include <caf/actor_system.hpp>

namespace dunlin::assembly {

void serve_backup(caf::actor_system& system, const porter_actor& porter,
                  const http::exchange_ptr& exchange);

/// This header holds a PorterCall.Write without its bytes, in base64.
inline constexpr auto porter_write_header = "x-dunlin-write";

/// Serves a write whose bytes are the request's body, so that neither side copies them into a
/// message.
void serve_backup_pages(caf::actor_system& system, const porter_actor& porter,
                        const http::exchange_ptr& exchange);

}  // namespace dunlin::assembly
