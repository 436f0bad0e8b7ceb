/// The handle of a node's size manager.
#pragma once

#include "messages/sizes/sizes.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::sizes {

using manager_actor = caf::typed_actor<
    // Reads the sizes of one bucket, or of a page of buckets.
    caf::replies_to<SizeRequest>::with<SizeReport>>;

}  // namespace dunlin::sizes
