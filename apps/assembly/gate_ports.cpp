#include "apps/assembly/gate_ports.hpp"

#include "runtime/http/stream_relay.hpp"

#include <algorithm>

namespace dunlin::assembly {

static constexpr std::size_t calls_max = 256;

void gate_ports::lend(node_ports& to) const {
  to.authority = authority;
  to.forwards = forwards;
  to.calls = calls;
  to.gate = gate.get();
}

void gate_ports::stop() const {
  if (gate) gate->stop();
  for (const auto& relay : {forwards, calls})
    if (relay) relay->stop();
}

gate_ports open_gate_ports(const topology::cluster& of, const topology::node& self,
                           std::function<std::string()> authority,
                           const std::shared_ptr<sockets::stream_port>& port,
                           const boost::asio::any_io_executor& strand, random_source& random,
                           metrics& counts) {
  gate_ports made{std::move(authority)};
  // A region that is slow or away must leave room for the clients of this one.
  made.forwards = http::make_relay(port, strand, std::max(of.options.requests_max / 2, 1u));
  made.calls = http::make_relay(port, strand, calls_max);
  if (!self.gate) return made;
  http::server_options options;
  options.listen = {self.gate->host, self.gate->port};
  options.connections_max = of.options.connections_max;
  // An entrance adds some headers to all that its client may send.
  options.header_bytes_max += 4u << 10;
  options.headers_max += 8;
  made.gate = http::make_entry(std::move(options), {port, nullptr}, random, counts);
  return made;
}

}  // namespace dunlin::assembly
