/// RELAY: the port through which a request goes on to another server, and its answer comes back,
/// both as they flow: one piece is held each way, whatever their length. Real and simulated:
/// stream_relay.hpp.
#pragma once

#include "runtime/http/exchange.hpp"
#include "runtime/sockets/endpoint.hpp"

#include <chrono>

namespace dunlin::http {

struct destination {
  std::vector<sockets::endpoint> doors;  ///< any will do
  std::string authority{};               ///< that it must show; empty: the port's TLS decides
  std::string other_authority{};         ///< it may show this one instead
  std::string own_authority{};           ///< a connection is reused only while this stays the same
};

struct relay_order {
  destination to;
  request head;           ///< sent as it is, with what it says of its body
  std::string body_read;  ///< of the body: what was taken from `client` already
  exchange_ptr client;    ///< has the rest, and is answered
  std::chrono::milliseconds patience{30'000};  ///< without a sign of the other side
};

struct relayed {
  int status = 0;  ///< with which the client was answered; 0: it was not, and still can be
  /// With a status: the client was cut. ec::unavailable: nobody has seen the request.
  std::optional<ec> failure{};
  bool by_client = false;  ///< its body did not come
};

class relay {
public:
  virtual ~relay() = default;
  /// `done` is called once, on any thread. Another door is tried only while that cannot make
  /// anything happen twice.
  virtual void pass(relay_order order, std::function<void(relayed)> done) = 0;
  virtual void stop() = 0;
};

struct whole_answer {
  response head;
  std::string body;
};

/// A request and an answer of at most 16 MiB that are held whole. Adds Content-Length.
void call_through(relay& through, destination to, request head, std::string body,
                  std::chrono::milliseconds patience,
                  std::function<void(result<whole_answer>)> done);

/// The whole answer; the exchange is kept until it has left.
void answer_whole(const exchange_ptr& to, int status, std::vector<header> headers, buffer body);

}  // namespace dunlin::http
