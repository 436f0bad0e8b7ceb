/// The handles of a node's secret keeper.
#pragma once

#include "messages/secrets/secrets.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::secrets {

using keeper_actor = caf::typed_actor<caf::replies_to<SecretOrder>::with<SecretReport>,
                                      caf::replies_to<IssueCertificate>::with<SecretReport>>;

inline constexpr auto keeper_role = "secret keeper";
/// Names a `std::shared_ptr<const std::atomic<bool>>`. It is false for the moment after a start in
/// which the node may still learn that its admin token has been replaced.
inline constexpr auto token_checked_name = "token checked";

}  // namespace dunlin::secrets
