/// The handle of a node's inspector, and of actors that only it asks (U8, docs/decisions/0024).
#pragma once

#include "messages/dunlin/v1/inspect.pb.h"
#include "messages/protobuf_mail.hpp"

#include <caf/atom.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

/// INSPECTOR: finds, asks and watches the actors of its node by name, tells the hops of requests,
/// and holds faults for as long as their lease lasts. Its caller has checked the rights.
using inspector_actor = caf::typed_actor<
    // What cannot be done is in the answer's `failure`, in words for people.
    caf::replies_to<v1::Inspect>::with<v1::Inspected>,
    // INTERNAL: leases may be over.
    caf::reacts_to<caf::tick_atom>>;

using leader_status_actor =
    caf::typed_actor<caf::replies_to<v1::GetLeaderStatus>::with<v1::LeaderStatus>>;
using announcer_status_actor =
    caf::typed_actor<caf::replies_to<v1::GetAnnouncerStatus>::with<v1::AnnouncerStatus>>;

}  // namespace dunlin
