/// COURIER: one on each node. It delivers the events of the partitions that the node leads, and
/// then has them erased. It stores nothing, so a new leader sends what is left
/// (docs/decisions/0049).
#pragma once

#include "actors/events/setup.hpp"
#include "messages/events/desk.hpp"
#include "runtime/jobs/context.hpp"

namespace dunlin::events {

/// The replica leads, and has new events for the target.
struct events_waiting {
  partition_id partition = 0;
  std::string target;
  partition_actor replica;
};

using courier_shell =
    courier_actor::extend<caf::reacts_to<events_waiting>, caf::reacts_to<errand_turn>>;

courier_shell spawn_courier(caf::actor_system& system, shared_setup with);

}  // namespace dunlin::events

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::events::events_waiting)
