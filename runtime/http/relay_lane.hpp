/// RELAY LANE: one connection of a relay. It always reads, so that it knows when the other side has
/// closed it, and so that an answer may come while the body is still being sent.
#pragma once

#include "runtime/http/relay.hpp"
#include "runtime/sockets/stream.hpp"

namespace dunlin::http {

struct relay_trip {
  relay_order order;
  std::function<void(relayed)> done;
  std::size_t tries = 0;
};
using trip_ptr = std::shared_ptr<relay_trip>;

class relay_lane : public std::enable_shared_from_this<relay_lane> {
public:
  /// A trip has ended; or, without one, the lane has.
  using listener = std::function<void(const std::shared_ptr<relay_lane>&, trip_ptr, relayed)>;

  relay_lane(sockets::stream_ptr stream, listener ended)
      : stream_{std::move(stream)}, ended_{std::move(ended)} {}

  /// One at a time.
  void carry(trip_ptr trip);
  bool open() const { return stream_->open(); }
  void close() { stream_->close(); }

private:
  using step = boost::asio::awaitable<void>;
  struct answer_head {
    response head;
    bool keeps_alive = false;
  };

  void spawn(step (relay_lane::*work)(trip_ptr));
  step send_head(trip_ptr trip);
  step send_body(trip_ptr trip);
  boost::asio::awaitable<bool> send_piece(const relay_trip& trip, std::string piece);
  step listen(trip_ptr);
  boost::asio::awaitable<result<answer_head>> read_head();
  boost::asio::awaitable<result<buffer>> read_piece(std::uint64_t left);
  boost::asio::awaitable<relayed> pass_answer(trip_ptr trip, response head);

  sockets::stream_ptr stream_;
  listener ended_;
  trip_ptr trip_;
  std::string received_;
  bool listens_ = false;
  enum class sending : std::uint8_t { head, waits, body, done };
  sending sending_ = sending::done;
  bool told_to_go_on_ = false;
  std::optional<ec> client_failure_;
};

}  // namespace dunlin::http
