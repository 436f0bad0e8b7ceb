/// POOL READER: on a node with several disks, passes a background read of a page to the disks that
/// may hold it, and a question about many pages to a pool_survey. It never touches a disk.
#pragma once

#include "actors/storage_node/page_router.hpp"

namespace dunlin {

/// It ends when its handle is no longer held.
extent_reader_actor spawn_pool_reader(caf::actor_system& system,
                                      std::shared_ptr<extents::disk_pool> pool,
                                      std::vector<disk_actors> disks);

}  // namespace dunlin
