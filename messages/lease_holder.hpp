/// The handles of the actors that look after the leases which leaders have lent to a node
/// (docs/decisions/0091).
#pragma once

#include "messages/cached_record.hpp"
#include "messages/v1.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

#include <memory>
#include <vector>

namespace dunlin {

inline constexpr auto lease_holder_role = "lease_holder";
inline constexpr auto lease_confirmer_role = "lease_confirmer";

/// LEASE HOLDER: one on each access node.
using lease_holder_actor = caf::typed_actor<
    // The reply says that the node no longer serves what was recalled. Error: stale, the recalls
    // are for another life or an earlier session.
    caf::replies_to<v1::LeaseRecalls>::with<v1::RenewLeases>, caf::reacts_to<v1::LeasesConfirmed>>;

/// LEASE CONFIRMER: one on each database node. It replies to the sender's lease holder.
using lease_confirmer_actor = caf::typed_actor<caf::reacts_to<v1::ConfirmLeases>>;

struct check_leases {
  std::vector<std::shared_ptr<const read_lease>> all;
};
struct leases_checked {
  /// All items had stayed the same when the check was sent. Otherwise their leaders must be asked.
  bool are_current = false;
};

/// The lease holder, as the requests of its own node see it.
using lease_check_actor = caf::typed_actor<caf::replies_to<check_leases>::with<leases_checked>>;

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::check_leases)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::leases_checked)
