/// GRANTS: which roles and which operator right follow from a person's claims. Pure.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::identity {

using claim_values = std::multimap<std::string, std::string>;
using operator_right = topology::sign_in_grant::right;

struct entitlement {
  operator_right as_operator = operator_right::none;  ///< the highest of the matching grants
  std::vector<std::string> roles{};                   ///< ARNs, in the order of the grants
  std::vector<std::string> withheld{};                ///< named only by grants that do not match

  bool has(std::string_view role_arn) const;
  bool withholds(std::string_view role_arn) const;
};

entitlement entitlement_of(const std::vector<topology::sign_in_grant>& grants,
                           const claim_values& claims);

/// Returns the value of that claim, or else the subject.
std::string name_in(const claim_values& claims, const std::string& name_claim);

/// Returns how audit records name a person who has no role yet. `source` is an issuer, or "ldap".
std::string caller_of(const claim_values& claims, const std::string& source);

/// Returns a valid RoleSessionName that resembles the name.
std::string session_name_of(std::string name);

}  // namespace dunlin::identity
