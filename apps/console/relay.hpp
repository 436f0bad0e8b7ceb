/// RELAY: one on each node. It runs the calls of any node's console on the local admin API, with
/// the operator's name and right. Admin addresses can therefore stay on loopback.
#pragma once

#include "apps/assembly/admin_tokens.hpp"
#include "messages/console/console.pb.h"
#include "messages/v1.hpp"
#include "runtime/http/exchange.hpp"

#include <caf/typed_actor.hpp>

namespace dunlin::console {

using relay_actor = caf::typed_actor<caf::replies_to<AdminCall>::with<AdminAnswer>>;
inline constexpr auto relay_role = "admin_relay";

AdminAnswer failed_answer(int status, const std::string& why);

relay_actor spawn_relay(caf::actor_system& system, http::acceptor routes,
                        assembly::token_source tokens);

}  // namespace dunlin::console
