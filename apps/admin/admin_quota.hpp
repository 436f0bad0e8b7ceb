/// POST /quota of the admin listener (quota_status.hpp). One request counts some thousand rows: a
/// "set" is repeated while its answer says "counting". Internal to apps/admin.
#pragma once

#include "messages/classes/manager.hpp"
#include "messages/partition.hpp"
#include "runtime/http/exchange.hpp"

#include <caf/fwd.hpp>

#include <string>

namespace dunlin::assembly {

void serve_quota(caf::actor_system& system, const node_id& self,
                 const partition_router_actor& router, const http::exchange_ptr& exchange,
                 const std::string& body, const classes::manager_actor& classes);

}  // namespace dunlin::assembly
