/// PROVIDERS that an account adds through IAM (docs/decisions/0069). Each is a row without keys
/// among the users, so regions, backups and the deletion of a tenant treat it like a role.
#pragma once

#include "actors/management/actions.hpp"
#include "runtime/oidc/verifier.hpp"

namespace dunlin::iam {

/// Returns the account's provider for this issuer, if it has one.
task<std::optional<oidc::account_provider>> provider_of(call& at, std::string account,
                                                        std::string issuer);

}  // namespace dunlin::iam
