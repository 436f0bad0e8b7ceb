/// RENEWAL of the certificates in a cluster's folder (docs/decisions/0034). Whenever the power
/// fails, each bundle can be used, and the renewal goes on from where it is.
#pragma once

#include "runtime/crypto/cluster_ca.hpp"
#include "runtime/observe/planted.hpp"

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

constexpr ca_step after(ca_step step) {
  return step == ca_step::forget ? ca_step::none : static_cast<ca_step>(static_cast<int>(step) + 1);
}

/// Nodes trust both.
template <class Authority>
struct authorities {
  Authority issuer;
  Authority other{};  ///< as it is made by default: none
};

/// Nodes that are one step apart trust each other's issuer.
template <class Authority, class Make>
authorities<Authority> at_step(ca_step step, const authorities<Authority>& before, Make make) {
  if (step == ca_step::trust) return {before.issuer, make()};
  if (step != ca_step::issue) return {before.issuer};
  return {before.other, planted(bug::former_ca_dropped_early) ? Authority{} : before.issuer};
}

ca_step step_of_ca(const std::string& folder);
/// Returns the CAs of FOLDER/ca in the form of authority_of().
authorities<std::string> authorities_in(const std::string& folder);
/// Takes the next step in FOLDER/ca; after the last, none. No bundle is changed.
result<ca_step> advance_ca(const std::string& folder, const std::string& cluster);

/// The bundle trusts whom the CA's folder says, and has a certificate of the CA: a new key and
/// certificate if it had none, or if `anew`. Other files beside it stay.
result<void> fit_bundle(const std::string& folder, const node_id& name, bool anew,
                        std::chrono::seconds valid = certificate_life);

}  // namespace dunlin::crypto
