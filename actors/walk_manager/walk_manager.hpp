/// WALK MANAGER: one on each access node. It carries out the orders to empty or rewind.
#pragma once

#include "runtime/jobs/manager.hpp"
#include "runtime/root_calls/root_calls.hpp"

namespace dunlin::walks {

struct manager_options : jobs::manager_options {
  root_calls::gateway gateway;
};

/// The message says that this node has just taken an order.
using manager_actor = caf::typed_actor<caf::reacts_to<caf::update_atom>>;

manager_actor spawn_walk_manager(caf::actor_system& system, manager_options options);

}  // namespace dunlin::walks
