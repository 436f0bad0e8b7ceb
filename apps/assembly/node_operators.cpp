#include "apps/assembly/node_operators.hpp"

#include "actors/operators/registrar.hpp"
#include "messages/operators/protocol.hpp"

namespace dunlin::assembly {

result<void> keep_registrar(node_state& node) {
  const auto& of = node.of;
  node.keep_and_offer(
      operators::registrar_role,
      operators::spawn_registrar(of.system, {node.router, of.ports.clock, of.ports.random,
                                             of.node_older_than(operators::release, true)}));
  return {};
}

}  // namespace dunlin::assembly
