/// The roles that send events and cache updates to targets.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

/// Runs before the database, the queue and the access role, which use its actors.
result<void> keep_event_roles(node_state& node);
/// Runs after the queue.
result<void> keep_feeds(node_state& node);

}  // namespace dunlin::assembly
