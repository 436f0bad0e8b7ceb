/// The handle of the actor that exchanges the heartbeats of a node's resting partitions.
#pragma once

#include "messages/protobuf_mail.hpp"
#include "messages/rest/rest.pb.h"

#include <caf/typed_actor.hpp>

namespace dunlin::rest {

inline constexpr auto merger_role = "heartbeat_merger";

/// HEARTBEAT MERGER: one on each database node.
using merger_actor =
    caf::typed_actor<caf::reacts_to<MergedHeartbeat>, caf::reacts_to<MergedHeartbeatReply>,
                     // Stands for a linearizable read of each partition's tick.
                     caf::replies_to<GetResting>::with<Resting>>;

}  // namespace dunlin::rest
