/// GATE PORTS: how a node meets other regions, over streams of any kind (docs/decisions/0029).
#pragma once

#include "apps/assembly/node.hpp"
#include "runtime/http/entry.hpp"

namespace dunlin::assembly {

struct gate_ports {
  std::function<std::string()> authority;
  std::shared_ptr<http::relay> forwards, calls;
  std::unique_ptr<http::stream_entry> gate;  ///< null on a node without one

  void lend(node_ports& to) const;
  void stop() const;
};

/// `port` shows the cluster's CA, whose fingerprint is `authority`. `random` and `counts` outlive
/// what is made.
gate_ports open_gate_ports(const topology::cluster& of, const topology::node& self,
                           std::function<std::string()> authority,
                           const std::shared_ptr<sockets::stream_port>& port,
                           const boost::asio::any_io_executor& strand, random_source& random,
                           metrics& counts);

}  // namespace dunlin::assembly
