/// ROUTER POOL: several routers behind one handle (docs/decisions/0083). Queries go to them in
/// turn. Commands go to the first, because a partition knows one sequence of commands for each
/// node.
#pragma once

#include "actors/partition_router/partition_router.hpp"

#include <vector>

namespace dunlin {

/// All routers but the first must have the incarnation 0, with which a router sends no commands.
/// The handle has no mailbox: the sender's thread chooses the router. It neither watches nor ends
/// the routers.
partition_router_shell pool_routers(caf::actor_system& system,
                                    std::vector<partition_router_shell> routers);

}  // namespace dunlin
