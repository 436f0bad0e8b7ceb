/// RENEWAL of the certificates in a cluster's folder (docs/decisions/0034). Whenever the power
/// fails, each bundle can be used, and the renewal goes on from where it is.
#pragma once

#include "runtime/crypto/cluster_ca.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace dunlin::crypto {

/// Every node has to have its bundle of one step before the next is taken.
enum class ca_step : std::uint8_t {
  none,
  trust,   ///< the next CA besides the old one
  issue,   ///< certificates of the new one
  forget,  ///< the old one
};

ca_step step_of_ca(const std::string& folder);
/// Takes the next step in FOLDER/ca; after the last, none. No bundle is changed.
result<ca_step> advance_ca(const std::string& folder, const std::string& cluster);

/// The bundle trusts whom the CA's folder says, and has a certificate of the CA: a new key and
/// certificate if it had none, or if `anew`. Other files beside it stay.
result<void> fit_bundle(const std::string& folder, const node_id& name, bool anew,
                        std::chrono::seconds valid = certificate_life);

}  // namespace dunlin::crypto
