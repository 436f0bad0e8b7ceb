/// The handles of the actors that deliver events and report on their targets.
#pragma once

#include "messages/events/targets.pb.h"
#include "messages/protobuf_mail.hpp"

#include <caf/typed_actor.hpp>

namespace dunlin::events {

/// The report says why an order could not be carried out.
using desk_actor = caf::typed_actor<caf::replies_to<TargetOrder>::with<TargetReport>>;

/// Reports the last error of each target on one node. Its role name is "courier".
using courier_actor = caf::typed_actor<caf::replies_to<GetFailures>::with<TargetReport>>;

}  // namespace dunlin::events
