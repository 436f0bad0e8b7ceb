/// CONNECTION: the actor of one client connection at an access node (U8). It applies the threshold
/// of the offer's attempt count, reports the connection's statistics, and carries out a move. The
/// client's bytes bypass it. The actor ends when its last handle is dropped.
#pragma once

#include "actors/admission/leg_table.hpp"
#include "messages/balance.hpp"
#include "messages/dunlin/v1/inspect.pb.h"
#include "runtime/balance/acceptance.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace dunlin {

struct weigh_offer {
  balance::offer offer;  ///< The attempt count, and the node's load when the offer arrived.
  std::shared_ptr<const balance::settings> settings;
};

struct connection_accepted {
  std::uint64_t number = 0;  ///< Identifies the connection in the leg table.
};

struct move_connection {
  /// `close` ends the connection between two requests, and does not involve the balancer.
  enum class purpose { rebalance, drain, close };
  purpose why = purpose::rebalance;
  double demand = 0;
  /// Is set as soon as the connection has stopped here, which may be long before the answer.
  std::shared_ptr<std::atomic<bool>> left;
};

struct move_outcome {
  bool moved = false;
  bool all_refused = false;  ///< The balancer found no node that accepts the connection.
};

/// INTERNAL: the connection has stopped between two requests, or cannot stop.
struct leg_stopped {
  bool at_boundary = false;
  std::string unread;
};

using connection_actor =
    caf::typed_actor<caf::replies_to<v1::GetConnectionStatus>::with<v1::LegStatus>>;

using balanced_connection = connection_actor::extend<
    caf::replies_to<weigh_offer>::with<balance::verdict>, caf::reacts_to<connection_accepted>,
    caf::replies_to<move_connection>::with<move_outcome>, caf::reacts_to<leg_stopped>>;

/// All balanced connections of a node share this.
struct connection_context {
  using time = std::chrono::milliseconds;

  node_id node;
  std::uint64_t incarnation = 0;
  std::shared_ptr<leg_table> legs;
  std::function<balancer_actor(const node_id&)> find_balancer;
  time boundary_timeout{};
  time call_timeout{};
  /// A move waits no longer than this, by the actors' clock.
  std::atomic<time> drain_deadline{time::max()};
};

balanced_connection spawn_balanced_connection(caf::actor_system& system,
                                              std::shared_ptr<const connection_context> context);

/// A direct connection has no offer and cannot move. Its actor first runs when it gets a message.
connection_actor spawn_direct_connection(caf::actor_system& system, std::uint64_t number,
                                         std::string client,
                                         std::function<http::leg_counts()> counts);

v1::LegStatus status_of(const leg_table::open_leg& leg, std::chrono::milliseconds now);

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::weigh_offer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::balance::verdict)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::connection_accepted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::move_connection)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::move_outcome)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::leg_stopped)
