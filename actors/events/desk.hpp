/// EVENT DESK: one on each node. It lists, tests and purges targets for the whole cluster.
#pragma once

#include "actors/events/setup.hpp"
#include "messages/events/desk.hpp"

namespace dunlin::events {

using courier_finder = std::function<std::map<node_id, courier_actor>()>;

desk_actor spawn_desk(caf::actor_system& system, shared_setup with, courier_finder couriers);

}  // namespace dunlin::events
