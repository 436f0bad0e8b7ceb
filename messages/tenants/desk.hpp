/// The handles of a node's tenant manager.
#pragma once

#include "messages/layout.hpp"
#include "messages/tenants/tenant_orders.pb.h"
#include "messages/tenants/usage.pb.h"

namespace dunlin::tenants {

/// The report says why an order could not be carried out.
using desk_actor = caf::typed_actor<caf::replies_to<TenantOrder>::with<TenantReport>>;

/// What the managers of other nodes send.
using peer_actor =
    caf::typed_actor<caf::reacts_to<Demand>, caf::replies_to<FlushUsage>::with<UsageFlushed>>;

}  // namespace dunlin::tenants
