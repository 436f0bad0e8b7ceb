/// The registrar of a node authenticates named operators, and carries out orders about them.
#pragma once

#include "messages/operators/registrar.hpp"
#include "messages/partition.hpp"
#include "messages/vocabulary.hpp"
#include "runtime/clock.hpp"

#include <functional>

namespace dunlin::operators {

struct registrar_options {
  partition_router_actor router;
  std::shared_ptr<const wall_clock> clock;
  std::shared_ptr<random_source> random;
  /// Returns a connected node that does not know personal tokens, or nothing.
  std::function<node_id()> older_node;
};

registrar_actor spawn_registrar(caf::actor_system& system, registrar_options options);

}  // namespace dunlin::operators
