#include "runtime/identity/grants.hpp"

#include "runtime/policy/arn.hpp"
#include "runtime/topology/sign_in_keys.hpp"

#include <boost/algorithm/string/predicate.hpp>

namespace dunlin::identity {

static bool names_role(const std::vector<std::string>& arns, std::string_view arn) {
  const auto stored = policy::holder_of_arn(policy::holder::role, arn);
  return std::ranges::any_of(arns, [&](const std::string& one) {
    return boost::iequals(policy::holder_of_arn(policy::holder::role, one), stored);
  });
}

static bool has_value(const claim_values& claims, const std::string& claim,
                      std::string_view value) {
  const auto [begin, end] = claims.equal_range(claim);
  return std::any_of(begin, end, [&](const auto& one) { return one.second == value; });
}

/// At some providers, people can enter any address.
static bool is_believed(const claim_values& claims, const std::string& claim) {
  return claim != "email" || !has_value(claims, "email_verified", "false");
}

bool entitlement::has(std::string_view role_arn) const { return names_role(roles, role_arn); }

bool entitlement::withholds(std::string_view role_arn) const {
  return names_role(withheld, role_arn) && !has(role_arn);
}

entitlement entitlement_of(const std::vector<topology::sign_in_grant>& grants,
                           const claim_values& claims) {
  entitlement found;
  for (const auto& one : grants) {
    const auto matches = is_believed(claims, one.claim) && has_value(claims, one.claim, one.value);
    if (matches) found.as_operator = std::max(found.as_operator, one.as_operator);
    auto& roles = matches ? found.roles : found.withheld;
    if (!one.role.empty() && std::ranges::count(roles, one.role) == 0) roles.push_back(one.role);
  }
  return found;
}

std::string name_in(const claim_values& claims, const std::string& name_claim) {
  for (const auto& claim : {name_claim, std::string("sub")})
    if (const auto found = claims.find(claim);
        claims.count(claim) == 1 && !found->second.empty() && is_believed(claims, claim))
      return found->second;
  return {};
}

std::string caller_of(const claim_values& claims, const std::string& source) {
  return source == topology::directory_name ? source + ":" + name_in(claims, "username")
                                            : "oidc:" + source + ":" + name_in(claims, "sub");
}

std::string session_name_of(std::string name) {
  name.resize(std::clamp<std::size_t>(name.size(), 2, 64), '-');
  std::ranges::replace_if(
      name,
      [](char c) {
        return !policy::valid_name({&c, 1}, 1);
      },
      '-');
  return name;
}

}  // namespace dunlin::identity
