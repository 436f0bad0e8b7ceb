/// The actor that runs the NFS requests of one access node side by side.
#pragma once

#include "actors/nfs_gateway/gateway.hpp"
#include "runtime/client/actor_client.hpp"

#include <caf/actor.hpp>

namespace dunlin::nfs {

struct running_gateway {
  caf::actor actor;
  rpc::service calls;
};

running_gateway spawn_gateway(caf::actor_system& system, gateway_options options,
                              std::shared_ptr<const cluster_io::setup> cluster);

}  // namespace dunlin::nfs
