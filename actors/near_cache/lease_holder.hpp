/// LEASE HOLDER: takes the recalls for a node's lease board, and renews or confirms the leases that
/// are in use. The handles are in messages/lease_holder.hpp.
#pragma once

#include "messages/lease_holder.hpp"
#include "messages/partition.hpp"
#include "runtime/client/lease_board.hpp"
#include "runtime/observe/metrics.hpp"

#include <functional>
#include <memory>

namespace dunlin {

struct lease_holder_options {
  std::shared_ptr<cluster_io::lease_board> board;
  partition_router_actor router;
  /// Sends to the lease confirmer of another node. The request may be lost.
  std::function<void(const node_id& to, const v1::ConfirmLeases&)> ask_peer;
  std::function<v1::LeasesConfirmed(const v1::ConfirmLeases&)> ask_own_node;
  std::shared_ptr<metrics> counts;
};

using lease_holder_shell = lease_holder_actor::extend_with<lease_check_actor>::extend<
    // INTERNAL: a hit has found that nobody renews the leases of this partition.
    caf::reacts_to<partition_id>,
    // INTERNAL: the checks that have arrived share their requests.
    caf::reacts_to<caf::flush_atom>>;

lease_holder_shell spawn_lease_holder(caf::actor_system& system, lease_holder_options options);

}  // namespace dunlin
