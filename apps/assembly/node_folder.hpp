/// How a node checks its folder, and how it takes part in a recovery. Internal to apps/assembly.
#pragma once

#include "apps/assembly/folder_guard.hpp"
#include "apps/assembly/node_parts.hpp"

namespace dunlin::assembly {

/// Logs why it fails.
result<std::shared_ptr<folder_guard>> open_folder(disk& storage, const topology::cluster& of,
                                                  const topology::node& self,
                                                  const node_options& options,
                                                  std::shared_ptr<notices> board);

/// Records this start in the folder, once the log and the layout have been read. Logs why it fails.
result<void> claim_folder(const node_context& of);

/// The folder keeper advances the folder's record, and gets the founding id from the root
/// partition.
caf::actor start_folder_keeper(const node_context& of, const partition_router_actor& router);

recovery_actor start_recovery(const node_context& of, const database_part& database);

}  // namespace dunlin::assembly
