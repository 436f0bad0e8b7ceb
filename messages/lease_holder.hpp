/// The handle of the actor that looks after the leases which leaders have lent to a node.
#pragma once

#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

inline constexpr auto lease_holder_role = "lease_holder";

/// LEASE HOLDER: one on each access node (docs/decisions/0091).
using lease_holder_actor = caf::typed_actor<
    // The reply says that the node no longer serves what was recalled. Error: stale, the recalls
    // are for another life or an earlier session.
    caf::replies_to<v1::LeaseRecalls>::with<v1::RenewLeases>>;

}  // namespace dunlin
