/// The handle through which operators reach a node's key manager.
#pragma once

#include "messages/kms/kms_orders.pb.h"
#include "messages/layout.hpp"

namespace dunlin::kms {

/// The report says why an order could not be carried out.
using desk_actor = caf::typed_actor<caf::replies_to<KeyOrder>::with<KeyReport>>;

}  // namespace dunlin::kms
