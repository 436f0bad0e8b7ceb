/// How an object reader fetches a segment of a coded or external run. Internal to the folder.
#pragma once

#include "actors/coordinator/coordinator.hpp"

namespace dunlin {

using read_outcome = std::function<void(result<byte_chain>)>;

void read_stripe(caf::scheduled_actor* self, object_reader_state& reader, const segment& what,
                 const read_outcome& answer);
void read_from_store(caf::scheduled_actor* self, const object_reader_state& reader,
                     const segment& what, const read_outcome& answer);

}  // namespace dunlin
