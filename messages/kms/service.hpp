/// The handle through which the requests of a node reach Vault.
#pragma once

#include "messages/kms/calls.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::kms::bucket_key_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::kms::bucket_key)

namespace dunlin::kms {

using service_actor = caf::typed_actor<caf::replies_to<bucket_key_call>::with<bucket_key>>;

}  // namespace dunlin::kms
