/// The handle of a discovery daemon (D1 to D5).
#pragma once

#include "messages/dunlin/v1/discovery.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

/// DISCOVERY: one a node. Role name "discovery", instance 0. Changes are answered with what they
/// were about.
using discovery_actor = caf::typed_actor<
    // Of another daemon.
    caf::reacts_to<v1::Gossip>, caf::replies_to<v1::GetMembers>::with<v1::Members>,
    // Errors: invalid_argument, overloaded.
    caf::replies_to<v1::RegisterInstance>::with<v1::Members>,
    // Errors of both: not_found, invalid_argument.
    caf::replies_to<v1::DeregisterInstance>::with<v1::Members>,
    caf::replies_to<v1::SetDuty>::with<v1::Members>>;

}  // namespace dunlin
