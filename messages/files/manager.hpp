/// The handle of a node's file manager.
#pragma once

#include "messages/classes/manager.hpp"
#include "messages/files/exports.pb.h"
#include "messages/v1.hpp"

#include <caf/typed_actor.hpp>

namespace dunlin::files {

struct root_leader {
  bool is_this_node = false;
  std::uint64_t term = 0;
};

using manager_actor = caf::typed_actor<
    // The report says why an order could not be carried out.
    caf::replies_to<BucketOrder>::with<BucketReport>,
    // The node's own replica of the root partition sends this.
    caf::reacts_to<root_leader>,
    // The class manager of the node has started.
    caf::reacts_to<classes::manager_actor>>;

}  // namespace dunlin::files

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::files::root_leader)
