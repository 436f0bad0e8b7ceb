/// The actors that run the NFS requests of one access node, each of them many side by side.
#pragma once

#include "actors/nfs_gateway/gateway.hpp"
#include "runtime/client/actor_client.hpp"

#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::nfs {

/// Each gateway has this handle too, and other nodes reach the first one through it.
using callback_actor = caf::typed_actor<caf::reacts_to<files::Callback>>;

struct running_gateways {
  std::vector<caf::actor> actors;
  rpc::service calls;
  /// Makes each further CLOSE wait for its partition. Returns how many are answered but not stored.
  std::function<std::size_t()> drain_closes;
};

running_gateways spawn_gateways(caf::actor_system& system, std::size_t count,
                                const gateway_options& options,
                                const std::shared_ptr<const cluster_io::setup>& cluster);

}  // namespace dunlin::nfs
