/// OUTCOME of an attempt to sign in with a password or with a provider's code.
#pragma once

#include "runtime/identity/grants.hpp"

namespace dunlin::identity {

struct outcome {
  enum kind : std::uint8_t { accepted, refused, unavailable, throttled };

  kind is = refused;
  std::string reason{};  ///< a sentence for the person
  /// After a refusal it is set only if the directory knows the name. Any other text could be a
  /// password in the wrong field, and must not be recorded.
  std::string name{};
  claim_values claims{};
  entitlement granted{};
  std::string id_token{};  ///< only from a provider
};

}  // namespace dunlin::identity
