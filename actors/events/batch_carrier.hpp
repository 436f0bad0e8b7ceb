/// BATCH CARRIER: sends the fresh batches of the node's queue through a broker, and passes those of
/// all queues to the node's subscriber (Q17). While the broker fails, batches take the links.
#pragma once

#include "actors/events/setup.hpp"

namespace dunlin::events {

struct fresh_batch {
  std::vector<node_id> nodes;
  buffer bytes;
};

using batch_carrier_actor = caf::typed_actor<caf::reacts_to<fresh_batch>>;

struct batch_carrier_options {
  std::string target, topic;
  /// The first one signs, and all are accepted.
  std::function<std::vector<std::string>()> secrets;
  /// Gives a batch to the subscriber of a node, which may be this one. Thread safe.
  std::function<void(const node_id&, const buffer&)> tell;
};

/// It must be spawned before anything is published to its target.
batch_carrier_actor spawn_batch_carrier(caf::actor_system& system, const shared_setup& with,
                                        const batch_carrier_options& options);

}  // namespace dunlin::events

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::events::fresh_batch)
