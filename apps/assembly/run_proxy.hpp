/// The metadata proxy as a process (docs/proxy.md).
#pragma once

#include "actors/metadata_proxy/metadata_proxy.hpp"

#include <optional>

namespace dunlin::assembly {

struct proxy_doors {
  std::string socket;  ///< a path; empty: none
  std::optional<topology::endpoint> listen;
  std::string certificate, key;  ///< PEM files, for `listen`; empty: plain
  std::string token;             ///< that clients at `listen` must show
  std::string ca_file;           ///< vouches for https endpoints; empty: the machine's CAs do
};

/// Ends the process at SIGTERM or SIGINT. `tell` hears why it cannot serve; or nothing, when
/// clients can come. The ports of `options` are made here.
int run_proxy(metadata_proxy_options options, const proxy_doors& doors,
              const std::function<void(const std::string&)>& tell);

}  // namespace dunlin::assembly
