/// MEMBER: one node that lives in this process, with an actor system and I/O threads of its own:
/// actors of a node that has ended may still use its ports for a moment.
#pragma once

#include "apps/assembly/node.hpp"
#include "apps/assembly/process_ports.hpp"

#include <memory>

namespace caf {
class actor_system;
class actor_system_config;
}  // namespace caf

namespace dunlin::embedded {

class member {
public:
  /// `for_tests`: it has an admin listener, and is ready sooner.
  static result<std::unique_ptr<member>> start(const topology::cluster& of, const node_id& name,
                                               bool for_tests);
  member(const member&) = delete;
  member& operator=(const member&) = delete;
  ~member();

private:
  member();

  assembly::process_ports ports_;
  std::unique_ptr<caf::actor_system_config> config_;
  std::unique_ptr<caf::actor_system> system_;
  std::unique_ptr<assembly::node> node_;
  std::unique_ptr<http::server> admin_;
};

}  // namespace dunlin::embedded
