/// CODE FLOW: the console's side of OpenID Connect's authorization code flow, with PKCE. The
/// browser keeps one secret, the verifier, from which the challenge and the nonce follow. So any
/// node can finish a sign-in, and a stolen code is useless even where the provider ignores PKCE.
/// The functions block and throw as those of provider_calls.hpp do.
#pragma once

#include "runtime/oidc/provider_calls.hpp"

namespace dunlin::oidc {

struct attempt {
  std::string return_url, verifier;

  std::string nonce() const;
};

/// The provider has answered, and gives no token for the code.
struct refused_code : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Returns the provider's page to which the browser goes.
std::string authorization_url(const topology::oidc_provider& provider, const attempt& of,
                              const std::string& state);

/// Returns the ID token, which is not verified yet.
std::string redeem_code(const topology::oidc_provider& provider, const attempt& of,
                        const std::string& code);

/// Returns "" if the client has no secret. The file is read anew each time.
std::string client_secret(const topology::oidc_provider& provider);

}  // namespace dunlin::oidc
