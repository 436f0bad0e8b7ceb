/// ADDRESS GUARD: where an outlet may connect. It judges addresses after they have been resolved.
#pragma once

#include "runtime/topology/topology.hpp"

#include <sys/socket.h>

namespace dunlin::outlets {

/// Returns all addresses at which the nodes listen.
std::vector<topology::endpoint> listeners_of(const topology::cluster& of);

/// Returns why the address must not be dialled, or an empty text. All hosts are numeric. Pure.
std::string objection(const topology::endpoint& to,
                      const std::vector<topology::endpoint>& listeners, bool needs_loopback);

/// Its functions may wait for the name service.
class address_guard {
public:
  address_guard(const topology::event_target& target, std::vector<topology::endpoint> listeners)
      : listeners_(std::move(listeners)), needs_loopback_(!target.secure && !target.insecure) {}

  std::string objection_to(const sockaddr* address, socklen_t length) const;
  /// Returns the numeric addresses of the host. Throws if it has none, or a forbidden one.
  std::vector<std::string> resolve(const topology::endpoint& at) const;

private:
  std::string objection_to(const topology::endpoint& to) const;

  std::vector<topology::endpoint> listeners_;
  bool needs_loopback_;
};

}  // namespace dunlin::outlets
