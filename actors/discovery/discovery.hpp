/// DISCOVERY DAEMON: the shell of discovery_core, on the node's links.
#pragma once

#include "actors/discovery/discovery_core.hpp"
#include "messages/discovery.hpp"
#include "runtime/observe/metrics.hpp"

#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>

#include <functional>

namespace dunlin {

struct discovery_options {
  discovery::member self;
  std::uint64_t life = 1;
  std::shared_ptr<const discovery::roster> founders;
  std::uint64_t seed = 0;
  std::function<void(const node_id& to, const v1::Gossip&)> tell;
  std::function<void(const discovery::member&)> on_change;
  std::function<void(const discovery::discovery_core::heard&)> on_heard;
  std::function<void(const std::vector<node_id>& neighbours)> on_watch;
  discovery::timings times;
  /// Of a node that joins: the one that it asks to be let in, as long as they have no link.
  node_id joins_through;
  std::function<void()> knock;
  std::shared_ptr<metrics> counts;
};

struct discovery_link {
  node_id peer;
  bool up = false;
  bool silent = false;
  bool was_idle = false;
};
/// The node is about to stop.
struct discovery_leave {};

using discovery_shell =
    discovery_actor::extend<caf::reacts_to<discovery_link>, caf::reacts_to<discovery_leave>,
                            // INTERNAL: the core has work; when it was armed for.
                            caf::reacts_to<caf::tick_atom, std::int64_t>>;

discovery_shell spawn_discovery(caf::actor_system& system, discovery_options options);

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::discovery_link)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::discovery_leave)
