/// RELAY OVER STREAMS: http::relay whatever carries its connections, which it keeps for the next
/// request. Answers must say their length, as all of Dunlin's do.
#pragma once

#include "runtime/http/relay.hpp"
#include "runtime/sockets/stream_port.hpp"

namespace dunlin::http {

/// All of it runs on `strand`. Beyond `trips_max` at a time: ec::overloaded.
std::shared_ptr<relay> make_relay(std::shared_ptr<sockets::stream_port> port,
                                  boost::asio::any_io_executor strand, std::size_t trips_max);

}  // namespace dunlin::http
