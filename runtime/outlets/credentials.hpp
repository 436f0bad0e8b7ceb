/// CREDENTIALS: what a target's files hold, with which a node proves who it is.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::outlets {

struct credentials {
  std::string secret, authorization;
  std::string identity;  ///< changes with the client certificate and its key

  bool operator==(const credentials&) const = default;
};

/// Returns an empty text for an empty path. Throws std::runtime_error if the file cannot be used.
std::string read_secret(const std::string& path);
/// Returns why the client certificate cannot be used, or ends soon after `now`, or an empty text.
std::string certificate_flaw(const topology::event_target& of, std::chrono::seconds now = {});
/// Throws like read_secret. It does not check the certificate.
credentials read_credentials(const topology::event_target& of);

}  // namespace dunlin::outlets
