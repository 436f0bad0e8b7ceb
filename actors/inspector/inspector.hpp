/// INSPECTOR: handle in messages/inspector.hpp. Knows no role: names come from the directory, and
/// faults go to whoever has assembled the node.
#pragma once

#include "actors/inspector/directory.hpp"
#include "runtime/observe/hop_log.hpp"

#include <caf/actor_system.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace dunlin {

struct inspector_options {
  node_id self;
  std::shared_ptr<inspection::directory> actors;
  std::shared_ptr<const hop_log> hops;  ///< null: none are kept
  /// Makes `after` so in place of `before`. Or changes nothing, and says why not.
  std::function<std::string(const v1::Faults& before, const v1::Faults& after)> impose;

  std::chrono::milliseconds lease_max{300'000};
  std::size_t questions_max =
      512;  ///< that wait for an answer; far fewer than a router has room for
};

inspector_actor spawn_inspector(caf::actor_system& system, inspector_options options);

}  // namespace dunlin
