/// YIELDING READER: stands between a storage node's own background work and an extent reader. It
/// passes on one read of a page at a time, and rests after each while clients are reading.
#pragma once

#include "actors/storage_node/client_activity.hpp"
#include "actors/storage_node/extent_actors.hpp"

namespace dunlin {

/// It ends when its handle is no longer held.
extent_reader_actor spawn_yielding_reader(caf::actor_system& system, extent_reader_actor reader,
                                          std::shared_ptr<const client_activity> clients);

}  // namespace dunlin
