/// KEY SOURCE: loads a provider's public keys, from its file or by OpenID Connect Discovery.
#pragma once

#include "runtime/oidc/provider_calls.hpp"

#include <boost/json/array.hpp>

namespace dunlin::oidc {

/// Blocks for a few seconds at most. Throws std::runtime_error with a reason for the operator.
boost::json::array load_keys(const topology::oidc_provider& provider,
                             const network_limit& networks = {});

}  // namespace dunlin::oidc
