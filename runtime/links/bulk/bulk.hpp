/// BULK LINK: the port for object bytes, on sockets of its own (decisions 4 and 0080). Many
/// exchanges with a peer are under way at once, and they end in any order. Real: bulk/tls_bulk.
/// Simulated: runtime/simulation/sim_network.
#pragma once

#include "messages/vocabulary.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

namespace dunlin::links {

inline constexpr std::size_t bulk_head_bytes_max = 16u << 10;
inline constexpr std::size_t bulk_body_bytes_max = 4u << 20;

struct bulk_message {
  std::string head;            ///< Protobuf: PageTransfer or PageTransferReply
  buffer body;                 ///< may be null: empty
  bool is_background = false;  ///< selects the lane of a request, and is not transmitted
  /// A sender's bytes that precede `body`, and the buffer that holds them. The receiver gets both
  /// parts as one body.
  std::string_view front{};
  buffer lender{};

  std::size_t body_bytes() const { return front.size() + (body ? body->size() : 0); }
  bool fits() const {
    return head.size() <= bulk_head_bytes_max && body_bytes() <= bulk_body_bytes_max;
  }
};

class bulk_port {
public:
  virtual ~bulk_port() = default;

  using answer = std::function<void(bulk_message)>;

  /// `handler` is called on a thread of the port for each exchange a peer opens; it, or whom it
  /// hands `reply` to, answers exactly once. A reply after the connection died is dropped.
  using handler = std::function<void(const node_id& peer, bulk_message request, answer reply)>;
  virtual result<void> serve(handler requests) = 0;

  /// Calls `done` exactly once, usually on the thread of the connection. `timeout` applies to the
  /// wait for room, and then again to the answer. ec::overloaded: a bound of bulk_limits is reached
  /// here or at the peer. ec::timed_out and ec::peer_lost leave the outcome unknown.
  virtual void exchange(const node_id& peer, bulk_message request,
                        std::chrono::milliseconds timeout,
                        std::function<void(result<bulk_message>)> done) = 0;

  virtual void stop() = 0;
};

}  // namespace dunlin::links
