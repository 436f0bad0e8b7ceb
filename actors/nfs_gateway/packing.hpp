/// PACKING: how a gateway makes room in crowded cells (docs/decisions/0042). The usual way is
/// pack_in_background(), which gateway.hpp declares.
#pragma once

#include "actors/nfs_gateway/gateway.hpp"
#include "runtime/files/crowding.hpp"

namespace dunlin::nfs {

/// Serves a writer that has outrun the packing. One writer of this node packs or folds the cell,
/// unless that is under way, and the others wait for it. Throws `unanswered`.
task<files::Error> wait_for_room(gateway& node, cluster_client& cluster, packing_queue::job full,
                                 files::cell_work at_least);

}  // namespace dunlin::nfs
