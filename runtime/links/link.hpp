/// LINK ACTOR: the shell of link_core: wires, promises of calls in flight, one frame a turn.
#pragma once

#include "runtime/links/frames.hpp"
#include "runtime/links/link_core.hpp"
#include "runtime/links/link_directory.hpp"
#include "runtime/links/link_messages.hpp"
#include "runtime/links/link_table.hpp"
#include "runtime/links/note_lane.hpp"
#include "runtime/performer.hpp"

#include <caf/stateful_actor.hpp>

#include <atomic>
#include <map>
#include <memory>
#include <vector>

namespace dunlin::links {

/// What all link actors of a node share. The references outlive them.
struct link_context {
  link_options options;
  wire_port& port;
  crypto::identity& own;
  random_source& random;
  metrics& figures;
  std::shared_ptr<link_table> table;
  link_directory links{};
  std::atomic<std::uint64_t> last_wire{0};
};

struct link_state {
  std::shared_ptr<link_context> shared;
  node_id peer;
  std::unique_ptr<link_core> core;
  performer<link_core::effect> effects;
  std::shared_ptr<note_lane> lane;
  link_figures* figures = nullptr;  ///< the lane's
  std::map<std::uint64_t, wire_ptr> wires;
  struct call {
    caf::response_promise promise;
    decltype(outgoing_call::read) read;
  };
  std::map<std::uint64_t, call> calls;

  v1::LinkFrame outbox;  ///< envelopes of this turn
  std::size_t outbox_bytes = 0;
  std::vector<std::uint64_t> outbox_calls;
  bool flush_armed = false;
  bool tick_armed = false;

  struct held_frame {
    buffer bytes;
    std::vector<std::uint64_t> calls;
  };
  std::vector<held_frame> held;  ///< while the link opens, or is about to close
  std::size_t held_bytes = 0;

  static inline const char* name = "link";
};

link_actor::behavior_type link(link_actor::stateful_pointer<link_state> self,
                               std::shared_ptr<link_context> shared, node_id peer,
                               std::shared_ptr<note_lane> lane);

}  // namespace dunlin::links
